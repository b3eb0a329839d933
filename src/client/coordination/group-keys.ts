import { rangeOf } from "../../api/bytes.ts";
import type { KeyRange } from "../../store/key-range.ts";
import { lockNameOf } from "../../store/locks/lock-keys.ts";
import { offerOf, partOf, partPrefix } from "../../store/locks/recipe-names.ts";
import type { KeyRecord, LeaseId } from "../../store/records.ts";
import { keyText } from "../values/key-text.ts";
import type { Candidate } from "./partition-assignment.ts";

type Worker = Candidate<LeaseId> & { readonly createRevision: number };

/** The new state of a key. It has neither `worker` nor `lock` if it is deleted, or no part of the group. */
export interface KeyUpdate {
  readonly key: string;
  /** Whether the key lies among those of the workers. Each such change begins a round. */
  readonly beginsRound: boolean;
  readonly worker?: Worker;
  readonly lock?: { readonly partition: string; readonly lease: LeaseId };
}

/** A copy of a group's keys: those of its workers, and the locks of its partitions. */
export class GroupKeys {
  /** One range has both kinds, so that one watch reports their changes in order. */
  readonly range: KeyRange;
  readonly #name: string;
  readonly #ownPartitions: readonly string[];
  readonly #workers = new Map<string, Worker>();
  readonly #locks = new Map<string, NonNullable<KeyUpdate["lock"]>>();

  constructor(name: string, ownPartitions: readonly string[]) {
    const [locks, workers] = [rangeOf(partPrefix(name, "partition")), rangeOf(partPrefix(name, "worker"))];
    this.range = { start: locks.start, end: workers.end };
    this.#name = name;
    this.#ownPartitions = ownPartitions;
  }

  /** The workers, oldest first. */
  get workers(): Worker[] {
    return [...this.#workers.values()].sort((left, right) => left.createRevision - right.createRevision);
  }

  /**
   * The lease of each partition's owner. One whose lock has a waiter gets null: it is changing owners anyway, so
   * reassigning it costs nothing.
   */
  get owners(): Map<string, LeaseId | null> {
    const owners = new Map<string, LeaseId | null>();
    for (const { partition, lease } of this.#locks.values())
      owners.set(partition, owners.has(partition) ? null : lease);
    return owners;
  }

  decode(bytes: Uint8Array, record: KeyRecord | null): KeyUpdate {
    const key = keyText(bytes);
    const update = { key, beginsRound: key.startsWith(partPrefix(this.#name, "worker")) };
    const part = record && partOf(lockNameOf(bytes, record.lease));
    if (record === null || part?.name !== this.#name) return update;
    const { lease, createRevision, value } = record;
    if (part.kind === "partition") return { ...update, lock: { partition: part.id, lease } };
    const { partitions = [], stayed = false } = offerOf(new TextDecoder().decode(value)) ?? {};
    // Most workers have the same list. `assign` prepares it only once if they share one array.
    const own = this.#ownPartitions;
    const isOwn = partitions.length === own.length && partitions.every((partition, at) => partition === own[at]);
    return { ...update, worker: { id: lease, createRevision, stayed, partitions: isOwn ? own : partitions } };
  }

  apply({ key, worker, lock }: KeyUpdate): void {
    if (worker === undefined) this.#workers.delete(key);
    else this.#workers.set(key, worker);
    if (lock === undefined) this.#locks.delete(key);
    else this.#locks.set(key, lock);
  }
}
