import { majorityOf } from "../../paxos/configuration.ts";
import type { Status } from "./types.ts";

type Voter = Pick<Status, "id" | "name">;
type Answer = Pick<Status, "id" | "name" | "fence" | "chosen">;

/**
 * Explains a quorum that is lost because directories went back in time, and names the member to recover from. Null if
 * the other voters can still form a quorum.
 */
export function explainOldCopies(
  voters: readonly Voter[],
  answers: readonly Answer[],
): { readonly newest: string; readonly message: string } | null {
  const found = voters.flatMap((voter) => answers.find(({ id }) => id === voter.id) ?? []);
  const copies = found.filter(({ fence }) => fence?.kind === "copied");
  // The latest copy may be that of a member that was behind. So a fenced directory can have the most data.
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

/** After a restart, a fenced member does not read its log. */
function chosenOf({ fence, chosen }: Answer): number {
  return fence?.chosen ?? chosen;
}

function namesOf(members: readonly Voter[]): string {
  return members.map(({ name }) => name).join(", ");
}
