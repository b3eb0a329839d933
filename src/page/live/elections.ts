import { compareBallots } from "../../paxos/ballot.ts";
import { colorOf } from "../pictures/colors.ts";
import type { LaneRow } from "../pictures/scene.ts";
import type { LiveEvent } from "./live-state.ts";

/** The steps of one election. Each is caused by the one before it. */
export const STEPS: readonly string[] = ["campaignStarted", "promiseGiven", "promiseReceived", "electionWon"];
const MAX_EVENTS = 60;
const MAX_ROWS = 8;

/**
 * Sorts by ballot, and then by step. Neither arrival nor time gives a causal order: each node has a stream and a clock
 * of its own, and a new stream begins with the node's past.
 */
function compare(a: LiveEvent, b: LiveEvent): number {
  return compareBallots(a.ballot, b.ballot) || STEPS.indexOf(a.type) - STEPS.indexOf(b.type);
}

/** Adds events, and keeps those of the newest elections. */
export function withEvents(known: readonly LiveEvent[], news: readonly LiveEvent[]): LiveEvent[] {
  return [...known, ...news]
    .filter(({ type }) => STEPS.includes(type))
    .sort(compare)
    .slice(-MAX_EVENTS);
}

/** Infers the messages from the events. For example, a promise implies that the ballot's owner asked for it. */
export function electionRows(events: readonly LiveEvent[], names: readonly string[]): LaneRow[] {
  const shown = events.filter((event) => senderOf(event) !== event.node && !isLate(event, events));
  const firsts = shown.filter((event) => shown.find((other) => compare(event, other) === 0) === event).slice(-MAX_ROWS);
  const laneOf = (name: string | null): number => names.indexOf(name ?? "") + 1;
  return firsts.map((first, row) => {
    const group = shown.filter((event) => compare(first, event) === 0);
    const color = colorOf(Math.max(1, laneOf(first.ballot.memberName)));
    const arrows = group
      .map((event) => ({ from: laneOf(senderOf(event)), to: laneOf(event.node) }))
      .filter(({ from, to }) => from > 0 && to > 0)
      .map((ends, index) => ({ ...ends, key: `${row} ${index}`, sentIn: row - 1, isLost: false, color }));
    return { text: textOf(first, group), arrows, actor: senderOf(first) === null ? laneOf(first.node) : 0, down: [] };
  });
}

/** Whether this is a promise that the election's winner did not need, such as one from a member that was down. */
function isLate(event: LiveEvent, events: readonly LiveEvent[]): boolean {
  if (event.type !== "promiseGiven") return false;
  const election = events.filter((other) => compare(event, { ...other, type: event.type }) === 0);
  return (
    election.some(({ type }) => type === "electionWon") && election.every(({ promisedBy }) => promisedBy !== event.node)
  );
}

function senderOf({ type, ballot, promisedBy }: LiveEvent): string | null {
  return type === "promiseGiven" ? ballot.memberName : promisedBy;
}

const LIST = new Intl.ListFormat("en-GB");

function textOf({ type, ballot: { memberName } }: LiveEvent, group: readonly LiveEvent[]): string {
  const names = LIST.format(group.map(({ node, promisedBy }) => promisedBy ?? node).sort());
  if (type === "campaignStarted") return `${memberName} asks to lead.`;
  if (type === "promiseGiven") return `${names} ${group.length === 1 ? "says" : "say"} yes.`;
  return type === "promiseReceived" ? `${memberName} hears from ${names}.` : `${memberName} wins.`;
}
