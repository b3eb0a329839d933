// The moves that a player can make with a member, with a message, and with the whole network.
import { isHeartbeat } from "../../simulation/scenario/network.ts";
import type { MemberView } from "./member-view.ts";
import type { Frame, UnderWay } from "./recording.ts";

/** The text of a button, and the script that it adds. */
export type Move = readonly [label: string, command: string];

/** How much time the move "Wait" lets pass: enough for a campaign to time out. */
const PATIENCE_MS = 400;

function only(isPossible: boolean, move: Move): Move[] {
  return isPossible ? [move] : [];
}

export function networkMoves({ underWay, cuts }: Frame): Move[] {
  const hasMail = underWay.some(({ held }) => !held);
  return [
    ...only(hasMail, ["Deliver all", "run"]),
    ["Wait 1 s", "run 1000"],
    ...only(cuts.length > 0, ["Heal network", "heal"]),
  ];
}

/** The player's basic moves for a member. `person` is the customer whose name the move "Book" proposes. */
export function memberMoves({ number, role, hasSlowDisk }: MemberView, person: string): Move[] {
  if (role === "absent") return [];
  // "Restart" also makes a slow disk fast again, which would otherwise stall the next election for no visible reason.
  if (role === "down") return [["Restart", `${hasSlowDisk ? `disk ${number} automatic\n` : ""}restart ${number}`]];
  return [
    ...only(role !== "leader", ["Try to lead", `campaign ${number}`]),
    [`Book ${person}`, `propose ${number} ${person}`],
    ["Read", `read ${number}`],
    ["Cut power", `crash ${number}`],
  ];
}

/** More moves for a member, such as a slow disk or a cut link. Only free play offers them: no mission needs them. */
export function expertMoves({ number, role, unsynced, hasSlowDisk }: MemberView, { members }: Frame): Move[] {
  if (role === "absent" || role === "down") return [];
  const others = members.map((other) => other.number).filter((other) => other !== number);
  return [
    ["Kill", `kill ${number}`],
    hasSlowDisk ? ["Fast disk", `disk ${number} automatic`] : ["Slow disk", `disk ${number} manual`],
    ...only(unsynced > 0, ["Write to disk", `sync ${number}`]),
    [`Wait ${PATIENCE_MS} ms`, `tick ${number} ${PATIENCE_MS}`],
    ...only(others.length > 0, ["Cut off", `partition ${number}|${others.join()}`]),
    ...others.map((other): Move => [`Cut ${number}→${other}`, `cut ${number}>${other}`]),
  ];
}

export function letterMoves(letter: UnderWay): Move[] {
  const oldest = `${letter.held ? "held " : ""}${kindOf(letter)} count=1`;
  return [
    ["Deliver", `deliver ${oldest}`],
    ["Drop", `drop ${oldest}`],
    ["Duplicate", `duplicate ${oldest}`],
    letter.held ? ["Release all", "release"] : ["Hold", `hold ${kindOf(letter)}`],
  ];
}

function kindOf({ envelope: { from, to, payload } }: UnderWay): string {
  return `${payload.type} ${from}>${to}`;
}

/** The messages that the player can select: the oldest of each type between two members, with heartbeats last. */
export function movableLetters({ underWay }: Frame): UnderWay[] {
  const oldest = new Map(underWay.toReversed().map((letter) => [kindOf(letter), letter]));
  const rank = ({ envelope }: UnderWay): number => Number(isHeartbeat(envelope.payload));
  return [...oldest.values()].sort((a, b) => rank(a) - rank(b) || a.envelope.id - b.envelope.id);
}

/** Splits a script into moves. Each is one line, except for a restart with a slow disk. */
export function movesIn(script: string): string[] {
  return script.match(/disk (\d) automatic\nrestart \1|.+/g) ?? [];
}
