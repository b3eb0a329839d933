import type { Message } from "../../src/paxos/messages.ts";
import type { WalRecord } from "../../src/paxos/records.ts";
import { decodeControlValue, encodeValue } from "../../src/paxos/value.ts";
import { Checker, Violation } from "../../src/simulation/scenario/checker.ts";
import { Disk } from "../../src/simulation/scenario/disk.ts";
import { memberIdOf, scenarioConfiguration } from "../../src/simulation/scenario/names.ts";
import { type DurableRecord, durableRecords } from "./durable-records.ts";
import { sentToPeers } from "./sent-stream.ts";
import { TracedDisk } from "./traced-disk.ts";
import type { Traced } from "./traced-run.ts";

/** One thing that a member did. Exactly one of `written`, `durable` and `sent` is set. */
interface Step {
  /** Unix time in seconds. */
  readonly at: number;
  readonly member: number;
  readonly written?: WalRecord;
  readonly durable?: WalRecord;
  readonly sent?: Message;
}

export interface CheckedStep extends Step {
  readonly violation: string | null;
}

/**
 * Shows the scenarios' `Checker` what real processes wrote, synced and sent, in the order of time. `processes` must
 * have all boots of all members, whose directories are below `root`. The members must not change.
 */
export function replay(root: string, processes: readonly Traced[]): CheckedStep[] {
  const checker = new Checker(scenarioConfiguration(membersOf(processes).length));
  const disks = membersOf(processes).map(() => new Disk());
  return stepsOf(root, processes).map((step) => {
    try {
      check(checker, disks[step.member - 1] as Disk, step);
      return { ...step, violation: null };
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      return { ...step, violation: error.message };
    }
  });
}

export function violations(steps: readonly CheckedStep[]): string[] {
  return steps.flatMap(({ violation }) => violation ?? []);
}

function check(checker: Checker, disk: Disk, { member, written, durable, sent }: Step): void {
  if (written !== undefined) checker.recorded(member, written);
  if (sent !== undefined) checker.leaves(member, sent, disk);
  if (durable === undefined) return;
  disk.append([durable], disk.durable + 1);
  disk.sync();
  checker.durable(member, durable);
}

/** In the order of their ids. So ballots still compare in the same way once the members have numbers. */
function membersOf(processes: readonly Traced[]) {
  return [...new Set(processes.flatMap(({ member }) => member ?? []))].sort((a, b) =>
    a.memberId < b.memberId ? -1 : 1,
  );
}

function stepsOf(root: string, processes: readonly Traced[]): Step[] {
  const disk = new TracedDisk(
    root,
    processes.flatMap(({ calls }) => calls),
  );
  const members = membersOf(processes);
  const ids = new Map<unknown, string>(members.map(({ memberId }, index) => [memberId, memberIdOf(index + 1)]));
  const steps = members.flatMap((traced, index): Step[] => {
    const member = index + 1;
    const boots = processes.filter((boot) => boot.member === traced).map(({ calls }) => calls);
    const records = withoutCopies(durableRecords(boots.flat(), traced, disk));
    return [
      ...records.map(({ record, write }) => ({ at: write.beganAt, member, written: record })),
      ...records.map(({ record, durableAt }) => ({ at: durableAt, member, durable: record })),
      ...boots
        .flatMap(sentToPeers)
        .flatMap(({ what, first }) =>
          what.type === "paxos" ? [{ at: first.beganAt, member, sent: what.message }] : [],
        ),
    ];
  });
  return renamed(
    steps.filter(({ at }) => at < Infinity).sort((a, b) => a.at - b.at),
    ids,
  );
}

/** A start writes the last batch of the WAL again. `Checker` would take its older ballots for a broken promise. */
function withoutCopies(records: readonly DurableRecord[]): DurableRecord[] {
  return [...Map.groupBy(records, ({ record }) => JSON.stringify(record)).values()].map((same) =>
    same.reduce((first, copy) => ({ ...first, durableAt: Math.min(first.durableAt, copy.durableAt) })),
  );
}

/** Replaces the random member ids with those that `Checker` knows, even inside barriers and configurations. */
function renamed<T>(data: T, ids: ReadonlyMap<unknown, string>): T {
  if (typeof data !== "object" || data === null) return (ids.get(data) ?? data) as T;
  if (Array.isArray(data)) return data.map((each: unknown) => renamed(each, ids)) as T;
  if (data instanceof Uint8Array) {
    const control = decodeControlValue(data);
    return control === null ? data : (encodeValue(renamed(control, ids)) as T);
  }
  return Object.fromEntries(Object.entries(data).map(([key, each]) => [key, renamed(each, ids)])) as T;
}
