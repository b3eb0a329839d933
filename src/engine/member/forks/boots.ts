import type { MemberId } from "../../../paxos/ids.ts";
import type { Boot } from "../peers/log-report.ts";

/** How many boots of each member are remembered. */
export const MAX_BOOTS = 16;

/** Keeps the best knowledge about the newest boots of each of these members. The newest comes first. */
export function mergeBoots(boots: readonly Boot[], members: readonly MemberId[]): Boot[] {
  const sorted = boots.toSorted((a, b) => b.through - a.through || b.from - a.from);
  return members.flatMap((member) =>
    sorted
      .filter((boot) => boot.member === member)
      .filter((boot, index, all) => all.findIndex(({ nonce }) => nonce === boot.nonce) === index)
      .slice(0, MAX_BOOTS),
  );
}

/** The boots that wrote a record which another boot wrote too. Each proves that a directory went back in time. */
export function overlapping(boots: readonly Boot[]): Boot[] {
  return boots.filter((a) =>
    boots.some(
      (b) => Math.max(a.from, b.from) < Math.min(a.through, b.through) && a.member === b.member && a.nonce !== b.nonce,
    ),
  );
}

/** The part of a merged list that is worth repeating: the newest boot of each member, and all proofs. */
export function newsIn(boots: readonly Boot[]): Boot[] {
  const newest = boots.filter(({ member }, index) => member !== boots[index - 1]?.member);
  return [...new Set([...newest, ...overlapping(boots)])];
}

/** The proof that the directory of the `running` boot went back in time, in words; null if there is none. */
export function findRollback(running: Boot, boots: readonly Boot[]): string | null {
  const own = boots.filter(({ member }) => member === running.member);
  for (const { nonce, through } of own) {
    const last = nonce === running.nonce ? running.through : running.from;
    if (through > last) return `it ends with record ${last}, and had record ${through} before`;
  }
  return overlapping(own).length > 0 ? "two of its boots have written the same records" : null;
}
