import type { Service } from "../../api/service.ts";
import type { ChangeBatch, HistoryPosition, Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { TaskQueue } from "../../net/scheduler/task-queue.ts";
import type { AuthState, CallAuth } from "./call-auth.ts";

/** About the longest delay before an idle watch ends after its user loses read permission, in milliseconds. */
const SWEEP_MS = 250;

/** Ends watches whose user may no longer read their range. No event gets through after that. */
export class WatchGuard {
  readonly #member: { readonly auth: AuthState };
  readonly open = new Set<GuardedWatch>();
  readonly #timer = setInterval(() => this.#sweep(), SWEEP_MS).unref();
  readonly #taskQueue = new TaskQueue("watches");
  #sweptAt = 0;
  #isSweeping = false;

  constructor(member: { readonly auth: AuthState }) {
    this.#member = member;
  }

  /** Like `Service.watch`. Throws an `AuthError` unless the user may read the whole range. */
  watch(service: Service, callAuth: CallAuth, request: WatchRequest, reader: WatchReader): Watch {
    callAuth.requireRange(request);
    return new GuardedWatch(this, service, callAuth, request, reader);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Changes whenever anybody's permissions may have changed. */
  get generation(): number {
    const { enabled, revision } = this.#member.auth.users;
    return enabled ? revision : 0;
  }

  #sweep(): void {
    if (this.generation === this.#sweptAt || this.#isSweeping) return;
    this.#sweptAt = this.generation;
    this.#isSweeping = true;
    const watches = this.open.values();
    this.#taskQueue.repeat(() => {
      const { value: watch } = watches.next();
      watch?.review();
      return (this.#isSweeping = watch !== undefined);
    });
  }
}

/** A watch that checks read permission before each batch. As closures, it would cost about 500 bytes more. */
class GuardedWatch implements Watch, WatchReader {
  readonly #guard: WatchGuard;
  readonly #callAuth: CallAuth;
  readonly #request: WatchRequest;
  readonly #reader: WatchReader;
  readonly #watch: Watch;
  #allowedAt: number;

  constructor(guard: WatchGuard, service: Service, callAuth: CallAuth, request: WatchRequest, reader: WatchReader) {
    this.#guard = guard;
    this.#callAuth = callAuth;
    this.#request = request;
    this.#reader = reader;
    this.#allowedAt = guard.generation;
    this.#watch = service.watch(request, this);
    guard.open.add(this);
  }

  get from(): HistoryPosition {
    return this.#watch.from;
  }

  position(): HistoryPosition {
    return this.#watch.position();
  }

  resume(): void {
    this.#watch.resume();
  }

  close(): void {
    this.#guard.open.delete(this);
    this.#watch.close();
  }

  take(batch: ChangeBatch): boolean {
    if (this.#isAllowed()) return this.#reader.take(batch);
    // End the watch in a microtask, because the member is still iterating over its watches.
    queueMicrotask(() => this.#revoke());
    return false;
  }

  ended(error: SynodError): void {
    this.#guard.open.delete(this);
    this.#reader.ended(error);
  }

  review(): void {
    if (!this.#isAllowed()) this.#revoke();
  }

  #isAllowed(): boolean {
    const { generation } = this.#guard;
    if (generation !== this.#allowedAt && this.#callAuth.checkRange(this.#request) === null)
      this.#allowedAt = generation;
    return generation === this.#allowedAt;
  }

  #revoke(): void {
    if (!this.#guard.open.has(this)) return;
    this.close();
    const mayLogIn = this.#callAuth.checkRange(this.#request) !== "permissionDenied";
    this.#reader.ended(new SynodError(mayLogIn ? "SYNOD_ERR_UNAUTHENTICATED" : "SYNOD_ERR_FORBIDDEN"));
  }
}
