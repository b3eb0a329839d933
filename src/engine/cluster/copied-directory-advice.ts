import { majorityOf } from "../../paxos/configuration.ts";
import type { Status } from "./types.ts";

type Voter = Pick<Status, "id" | "name">;
type Answer = Pick<Status, "id" | "name" | "fence" | "chosen">;

/**
 * Explains a quorum that is lost because data directories were rolled back (by restoring volume snapshots, for
 * example), and names the member to recover from. Null if the other voters can still form a quorum.
 */
export function explainOldCopies(
  voters: readonly Voter[],
  answers: readonly Answer[],
): { readonly newest: string; readonly message: string } | null {
  const found = voters.flatMap((voter) => answers.find(({ id }) => id === voter.id) ?? []);
  const copies = found.filter(({ fence }) => fence?.kind === "copied");
  // Pick the voter with the highest chosen slot, even if it is fenced as an old copy. The most recent copy may come
  // from a member that was lagging, so an older copy can have more data.
  const [newest] = found.toSorted(
    (a, b) => chosenOf(b) - chosenOf(a) || Number(a.fence !== null) - Number(b.fence !== null),
  );
  if (newest === undefined || voters.length - copies.length >= majorityOf(voters.length)) return null;
  const silent = voters.filter((voter) => !found.some(({ id }) => id === voter.id));
  return {
    newest: newest.name,
    message:
      `The directories of ${namesOf(copies)} are old copies, as after a restore of volume snapshots. ` +
      "They never vote again, and the other members are too few to serve. Nothing was deleted. " +
      `${newest.name} has the newest data, up to slot ${chosenOf(newest)}.` +
      (silent.length === 0 ? "" : ` But first check ${namesOf(silent)}, which did not answer and may have more.`),
  };
}

/**
 * The highest slot that a member knows to be chosen. A member that is fenced (barred from voting) restarts without
 * reading its WAL, so it reports the slot that it saved when it was fenced, in `fence.chosen`.
 */
function chosenOf({ fence, chosen }: Answer): number {
  return fence?.chosen ?? chosen;
}

function namesOf(members: readonly Voter[]): string {
  return members.map(({ name }) => name).join(", ");
}
