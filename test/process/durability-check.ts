import { basename } from "node:path";
import { SWAP_FILE } from "../../src/engine/storage/directory/directory-layout.ts";
import { entrySlot } from "../../src/engine/storage/wal/wal-summary.ts";
import { type DurableRecord, durableRecords } from "./durable-records.ts";
import { answeredRevisions, sentStreams, sentToPeers } from "./sent-stream.ts";
import type { SystemCall } from "./strace.ts";
import { isBatchWrite, TracedDisk } from "./traced-disk.ts";
import type { Traced } from "./traced-run.ts";

/** A moment at which a process relies on its disk, and whether a power loss just before it would have been harmless. */
export interface Reliance {
  readonly kind: string;
  readonly what: string;
  readonly holds: boolean;
}

/** The data that a member has stored, and since when. */
interface Stored {
  readonly records: readonly DurableRecord[];
  readonly snapshots: readonly { readonly slot: number; readonly durableAt: number }[];
}

/**
 * Every moment at which these processes rely on the files below `root` (rule 5, durable first). `values` has the
 * acknowledged writes by revision.
 */
export function reliances(root: string, processes: readonly Traced[], values: ReadonlyMap<number, string>): Reliance[] {
  const disk = new TracedDisk(
    root,
    processes.flatMap(({ calls }) => calls),
  );
  const members = [...Map.groupBy(processes, ({ member }) => member)].flatMap(([member, boots]) => {
    const calls = boots.flatMap((boot) => boot.calls);
    return member === null
      ? []
      : [{ calls, records: durableRecords(calls, member, disk), snapshots: snapshotsOf(calls, disk) }];
  });
  return [
    ...processes.flatMap(({ calls }) => [...onFiles(calls, disk), ...inAnswers(calls, members, values)]),
    ...members.flatMap((member) => [...inHeartbeatReplies(member.calls, member), ...inDeletions(member.calls, member)]),
  ];
}

/**
 * A rename publishes a file, a batch proves that all before it is synced, and an exit reports success. A swap file
 * changes or goes only once the moves of its last step are durable.
 */
function* onFiles(calls: readonly SystemCall[], disk: TracedDisk): Iterable<Reliance> {
  const endAt = calls.reduce((end, { returnedAt }) => Math.max(end, returnedAt), 0);
  for (const call of calls) {
    const { name, target, to, beganAt } = call;
    if (!disk.isChange(call)) continue;
    if (to !== null) yield { kind: "rename", what: target, holds: disk.contentsSyncedAt(target, beganAt) < beganAt };
    if (isBatchWrite(call)) yield { kind: "batch", what: target, holds: disk.durableAt(target, beganAt) < beganAt };
    if (basename(to ?? target) === SWAP_FILE)
      for (const move of calls.filter((one) => one.to !== null && one.beganAt < beganAt))
        yield { kind: "swap", what: move.target, holds: disk.syncedAt(move) < beganAt };
    yield { kind: "exit", what: `${name} ${target}`, holds: disk.syncedAt(call) <= endAt };
  }
}

/** A client hears of its write only once a majority has it. */
function* inAnswers(
  calls: readonly SystemCall[],
  members: readonly Stored[],
  values: ReadonlyMap<number, string>,
): Iterable<Reliance> {
  for (const { what: revision, first } of sentStreams(calls).flatMap(answeredRevisions)) {
    const value = values.get(revision);
    if (value === undefined) continue;
    const holders = members.filter(({ records }) =>
      before(records, first).some(
        ({ record }) =>
          record.type === "accepted" &&
          Buffer.from(record.value.buffer, record.value.byteOffset, record.value.length).includes(value),
      ),
    );
    yield { kind: "answer", what: value, holds: holders.length > members.length / 2 };
  }
}

/** A member reports only durable slots as such (rule 16a, change done). `replay` checks the other messages. */
function* inHeartbeatReplies(calls: readonly SystemCall[], stored: Stored): Iterable<Reliance> {
  for (const { what, first } of sentToPeers(calls)) {
    if (what.type !== "paxos" || what.message.type !== "heartbeatReply" || what.message.durableThrough === 0) continue;
    const { type, durableThrough } = what.message;
    const holds =
      before(stored.records, first).some(
        ({ record }) => record.type === "chosen" && record.through >= durableThrough,
      ) || snapshotSlot(stored, first) >= durableThrough;
    yield { kind: type, what: `sent at ${first.beganAt}`, holds };
  }
}

/** A file goes only once a snapshot or another segment has its entries (rule 20, verified snapshot). */
function* inDeletions(calls: readonly SystemCall[], stored: Stored): Iterable<Reliance> {
  for (const call of calls.filter(({ name }) => name.startsWith("unlink"))) {
    const covered = snapshotSlot(stored, call);
    const slot = slotOfSnapshot(call.target);
    if (slot !== null) yield { kind: "deleted snapshot", what: call.target, holds: covered > slot };
    const inFile = stored.records.filter(({ write }) => write.target === call.target && write.beganAt < call.beganAt);
    if (inFile.length === 0) continue;
    const others = before(stored.records, call).filter(({ write }) => write.target > call.target);
    const kept = new Set(others.map(({ record }) => entrySlot(record)));
    const holds = inFile.every(({ record }) => entrySlot(record) <= covered || kept.has(entrySlot(record)));
    yield { kind: "deleted segment", what: call.target, holds };
  }
}

function snapshotsOf(calls: readonly SystemCall[], disk: TracedDisk): Stored["snapshots"] {
  return calls.flatMap(({ to, returnedAt }) => {
    const slot = slotOfSnapshot(to ?? "");
    return to === null || slot === null ? [] : [{ slot, durableAt: disk.durableAt(to, returnedAt) }];
  });
}

function slotOfSnapshot(path: string): number | null {
  const slot = /\/(\d+)\.snap$/.exec(path)?.[1];
  return slot === undefined ? null : Number(slot);
}

function snapshotSlot({ snapshots }: Stored, call: SystemCall): number {
  return Math.max(0, ...before(snapshots, call).map(({ slot }) => slot));
}

function before<T extends { readonly durableAt: number }>(all: readonly T[], { beganAt }: SystemCall): T[] {
  return all.filter(({ durableAt }) => durableAt < beganAt);
}
