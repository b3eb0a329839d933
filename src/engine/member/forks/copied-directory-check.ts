import type { MemberId } from "../../../paxos/ids.ts";
import type { Boot } from "../peers/log-report.ts";

/** How many boots (runs of the process) of each member are remembered, to detect a rolled-back data directory. */
export const MAX_BOOTS = 16;

/** Merges reports of boots: for each member, its newest boots, newest first, each with its highest known record. */
export function mergeBoots(boots: readonly Boot[], members: readonly MemberId[]): Boot[] {
  const sorted = boots.toSorted((a, b) => b.through - a.through || b.from - a.from);
  return members.flatMap((member) =>
    sorted
      .filter((boot) => boot.member === member)
      .filter((boot, index, all) => all.findIndex(({ nonce }) => nonce === boot.nonce) === index)
      .slice(0, MAX_BOOTS),
  );
}

/**
 * The boots whose WAL record numbers overlap with another boot of the same member. An overlap proves that the data
 * directory was rolled back. For example, one boot wrote records 1 to 90, and a later one 51 to 60.
 */
export function overlapping(boots: readonly Boot[]): Boot[] {
  return boots.filter((a) =>
    boots.some(
      (b) => Math.max(a.from, b.from) < Math.min(a.through, b.through) && a.member === b.member && a.nonce !== b.nonce,
    ),
  );
}

/**
 * Selects the boots (runs of a member's process) to send in every `LogReport`: the newest of each member, and those
 * that prove a rollback (see `overlapping`).
 */
export function newsIn(boots: readonly Boot[]): Boot[] {
  const newest = boots.filter(({ member }, index) => member !== boots[index - 1]?.member);
  return [...new Set([...newest, ...overlapping(boots)])];
}

/** Describes the evidence that the `running` boot's data directory was rolled back; null if there is none. */
export function findRollback(running: Boot, boots: readonly Boot[]): string | null {
  const own = boots.filter(({ member }) => member === running.member);
  for (const { nonce, through } of own) {
    const last = nonce === running.nonce ? running.through : running.from;
    if (through > last) return `it ends with record ${last}, and had record ${through} before`;
  }
  return overlapping(own).length > 0 ? "two of its boots have written the same records" : null;
}
