import type { StorageListener } from "../../storage/interface.ts";
import type { Member } from "../member.ts";

/** Hears of syncs, for logs and metrics. */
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
