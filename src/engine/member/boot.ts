import type { StateMachine } from "../state-machine.ts";
import type { StorageListener } from "../storage/interface.ts";
import { replay } from "./apply/replay.ts";
import type { MemberParts } from "./member-parts.ts";
import type { Member } from "./member.ts";

export interface BootParts<M extends Member> extends Omit<MemberParts<M["state"]>, "applier"> {
  readonly machine: StateMachine<M["state"]>;
  /** The listener with which `storage` was opened. */
  readonly relay: DiskRelay;
  readonly syncObserver?: SyncObserver;
  /** Cancels the replay. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Starts a member on an open storage, in a server and in the simulator alike: replays the WAL, creates the member, and
 * connects it to its disk. The caller then brings the links up. Throws the errors of `replay`.
 */
export async function bootMember<M extends Member>(
  { machine, relay, syncObserver, signal, ...parts }: BootParts<M>,
  create: (parts: MemberParts<M["state"]>) => M,
): Promise<M> {
  const member = create({ ...parts, applier: await replay(parts.storage, machine, parts.clock, signal) });
  relay.attach(member, syncObserver);
  return member;
}

/** Observes WAL syncs, for logs and metrics. */
export type SyncObserver = Partial<Pick<StorageListener, "onSync" | "onSyncRetry" | "onSyncFailed">>;

/**
 * Passes the reports of a storage to its member. The storage is opened before the member is created. So this remembers
 * a failed or full disk, and reports it on `attach`.
 */
export class DiskRelay implements StorageListener {
  #member: Member | null = null;
  #observer: SyncObserver = {};
  #failure: Error | null = null;
  #full = false;

  attach(member: Member, observer: SyncObserver = {}): void {
    this.#member = member;
    this.#observer = observer;
    if (this.#full) this.onDiskFull(true);
    if (this.#failure !== null) this.onSyncFailed(this.#failure);
  }

  onDurable(record: number): void {
    this.#member?.durable(record);
  }

  onSyncFailed(error: Error): void {
    this.#failure = error;
    this.#observer.onSyncFailed?.(error);
    this.#member?.syncFailed(error);
  }

  onSyncRetry(error: Error): void {
    this.#observer.onSyncRetry?.(error);
  }

  onDiskFull(full: boolean): void {
    this.#full = full;
    this.#member?.diskSpace(full);
  }

  onSync(sample: { readonly seconds: number; readonly records: number; readonly bytes: number }): void {
    this.#observer.onSync?.(sample);
  }
}
