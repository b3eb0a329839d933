import type { Service } from "../../api/service.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { Lane } from "../../net/scheduler/lane.ts";
import type { AuthState, Identity } from "./identity.ts";

/** About the longest delay before an idle watch ends after its user loses read permission, in milliseconds. */
const SWEEP_MS = 250;

/** Ends watches whose user may no longer read their range. No event gets through after that. */
export class WatchGuard {
  readonly #member: { readonly auth: AuthState };
  /** One callback per watch. It rechecks the permission and ends the watch if necessary. */
  readonly #reviews = new Set<() => void>();
  readonly #timer = setInterval(() => this.#sweep(), SWEEP_MS).unref();
  readonly #lane = new Lane("watches");
  #sweptAt = 0;
  #isSweeping = false;

  constructor(member: { readonly auth: AuthState }) {
    this.#member = member;
  }

  /** Like `Service.watch`. Throws an `AuthError` unless the user may read the whole range. */
  watch(service: Service, identity: Identity, request: WatchRequest, reader: WatchReader): Watch {
    identity.requireRange(request);
    let allowedAt = this.#stamp;
    const isAllowed = (): boolean => {
      const stamp = this.#stamp;
      if (stamp !== allowedAt && identity.checkRange(request) === null) allowedAt = stamp;
      return stamp === allowedAt;
    };
    const revoke = (): void => {
      if (!this.#reviews.has(review)) return;
      close();
      const mayLogIn = identity.checkRange(request) !== "permissionDenied";
      reader.ended(new SynodError(mayLogIn ? "SYNOD_ERR_UNAUTHENTICATED" : "SYNOD_ERR_FORBIDDEN"));
    };
    const review = (): void => (isAllowed() ? undefined : revoke());
    const close = (): void => {
      this.#reviews.delete(review);
      watch.close();
    };
    const watch = service.watch(request, {
      take: (batch) => {
        if (isAllowed()) return reader.take(batch);
        // Deferred, because the member is still iterating over its watches.
        queueMicrotask(revoke);
        return false;
      },
      ended: (error) => {
        this.#reviews.delete(review);
        reader.ended(error);
      },
    });
    this.#reviews.add(review);
    return { from: watch.from, position: () => watch.position(), resume: () => watch.resume(), close };
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Changes whenever anybody's rights may have changed. */
  get #stamp(): number {
    const { enabled, revision } = this.#member.auth.users;
    return enabled ? revision : 0;
  }

  #sweep(): void {
    if (this.#stamp === this.#sweptAt || this.#isSweeping) return;
    this.#sweptAt = this.#stamp;
    this.#isSweeping = true;
    const reviews = this.#reviews.values();
    this.#lane.repeat(() => {
      const { value: review } = reviews.next();
      review?.();
      return (this.#isSweeping = review !== undefined);
    });
  }
}
