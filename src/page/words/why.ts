import type { PaxosEvent } from "../../paxos/interface.ts";
import type { Message } from "../../paxos/messages.ts";
import { ballotName, memberNumber } from "../../simulation/scenario/names.ts";
import { range } from "../../simulation/scenario/describe.ts";
import type { Envelope } from "../../simulation/scenario/network.ts";
import type { MemberView } from "../runner/member-view.ts";
import { requestsIn } from "./value-text.ts";

/** Whether a message arrived, or why it was lost. */
export type Fate = "delivered" | "dropped" | "cut" | "down";

/** A message and the reaction of its receiver. */
export interface Reaction {
  readonly envelope: Envelope;
  readonly fate: Fate;
  readonly before: MemberView;
  readonly after: MemberView;
  /** Messages that the receiver sent at once. */
  readonly answers: readonly Envelope[];
  readonly events: readonly PaxosEvent[];
}

const LOST = {
  dropped: "The message is lost.",
  cut: "The message is lost because the network is cut.",
} as const;

/** One sentence that says why the receiver of a message did what it did. It also holds with a mission's rule off. */
export function why(reaction: Reaction): string {
  const { envelope, fate } = reaction;
  if (fate === "down") return `The message is lost because member ${envelope.to} is down.`;
  if (fate !== "delivered") return LOST[fate];
  return reasonOf(reaction);
}

function reasonOf(reaction: Reaction): string {
  const { payload, from, to } = reaction.envelope;
  const { before, after } = reaction;
  switch (payload.type) {
    case "preVote":
      return ofPreVote(reaction);
    case "preVoteReply":
      return ofPreVoteReply(reaction, payload.granted);
    case "prepare":
      return ofPrepare(reaction, ballotName(payload.ballot));
    case "promise":
    case "promiseNeedsSnapshot":
      return ofPromise(reaction, ballotName(payload.ballot));
    case "reject":
      return ofReject(reaction, ballotName(payload.promised));
    case "accept":
      return ofAccept(reaction, payload);
    case "accepted":
      return ofAccepted(reaction, payload);
    case "acceptGap":
      return `Member ${from} is missing slot ${payload.expected}, so ${to} resends from there.`;
    case "heartbeat":
      return ofHeartbeat(reaction, ballotName(payload.ballot));
    case "heartbeatReply":
      return after.role === "leader"
        ? `Member ${from} still follows ${to}. Once a majority has answered, ${to} may answer pending reads.`
        : `Member ${to} no longer leads, so this changes nothing.`;
    case "catchUp":
      return `Member ${from} is missing some chosen slots, so ${to} sends the ones it has.`;
    case "chosenEntries":
      return before.chosenThrough === after.chosenThrough
        ? `Member ${to} already has these values.`
        : `Member ${to} takes these values because they are chosen and can never change.`;
    case "needsSnapshot":
      return `Member ${from} has deleted these slots from its log, so ${to} needs a snapshot of the state instead.`;
    case "readIndexRequest":
      return `Before ${to} answers, a majority must confirm that it still leads.`;
    case "readIndexReply":
      return `Member ${to} may answer the read once it has applied slot ${payload.slot}.`;
    case "transferLeadership":
      return `Member ${from} asks ${to} to take over. ${to} does not wait for a timeout, but asks for pre-votes first.`;
    case "resign":
      return `Member ${from} stops and names its successor. All voters promise the successor's ballot at once.`;
    case "snapshot":
      return before.appliedThrough === after.appliedThrough
        ? `Member ${to} ignores the snapshot: its own state is at least as recent.`
        : `Member ${to} replaces its state with the snapshot and continues after slot ${after.appliedThrough}.`;
    default:
      return payload satisfies never;
  }
}

function answerOf<Type extends Message["type"]>(
  { answers, envelope }: Reaction,
  type: Type,
): Extract<Message, { type: Type }> | undefined {
  const answer = answers.find(({ payload, to }) => payload.type === type && to === envelope.from);
  return answer?.payload as Extract<Message, { type: Type }> | undefined;
}

/** Joins one or two names with "and". Returns `otherwise` for none, or for more, which would not fit a sentence. */
function listOf(names: readonly string[], otherwise: string): string {
  return names.length === 1 || names.length === 2 ? names.join(" and ") : otherwise;
}

function hasEvent({ events }: Reaction, type: PaxosEvent["type"]): boolean {
  return events.some((event) => event.type === type);
}

function ofPreVote(reaction: Reaction): string {
  const { from, to } = reaction.envelope;
  const answer = answerOf(reaction, "preVoteReply");
  if (answer === undefined) return `Member ${to} does not answer: its disk is stuck, so it could not promise anything.`;
  return answer.granted
    ? `Member ${to} would support ${from}: it has not heard from another leader.`
    : reaction.before.role === "leader"
      ? `Member ${to} says no: it is the leader.`
      : `Member ${to} says no for now: there may still be a leader, or it supports another candidate.`;
}

function ofPreVoteReply(reaction: Reaction, granted: boolean): string {
  const { from, to } = reaction.envelope;
  const campaign = reaction.events.find((event) => event.type === "campaignStarted");
  if (campaign !== undefined)
    return `A majority would support ${to}, so it opens ballot ${ballotName(campaign.ballot)} and asks for promises.`;
  if (!granted) return `Member ${from} says no: there may still be a leader, or a rival. ${to} can try again later.`;
  return reaction.after.role === "candidate" && !reaction.after.campaigns
    ? `Member ${from} would support ${to}. ${to} is still waiting for a majority.`
    : `Member ${to} is no longer collecting support, so this reply changes nothing.`;
}

function ofPrepare(reaction: Reaction, ballot: string): string {
  const { from, to } = reaction.envelope;
  const refusal = answerOf(reaction, "reject");
  if (refusal !== undefined)
    return `Member ${to} refuses: it has promised ${ballotName(refusal.promised)}, which is higher than ${ballot}.`;
  if (answerOf(reaction, "promiseNeedsSnapshot") !== undefined)
    return `Member ${to} promises ${ballot}, but has deleted slots that ${from} asks for. ${from} needs a snapshot first.`;
  const report = answerOf(reaction, "promise");
  if (report === undefined) return `Member ${to} promises ${ballot}. It will reply once the promise is on its disk.`;
  const names = requestsIn(report.entries.map(({ value }) => value));
  const found = report.entries.length === 0 ? "" : ` It reports ${listOf(names, "what it has accepted")}.`;
  const end = hasEvent(reaction, "steppedDown") ? " So it no longer leads." : "";
  return `Member ${to} promises to accept nothing below ${ballot}.${found}${end}`;
}

function ofPromise(reaction: Reaction, ballot: string): string {
  const { from, to } = reaction.envelope;
  const { promised, role, campaigns } = reaction.after;
  if (hasEvent(reaction, "electionWon")) {
    const first = reaction.answers.find(({ payload }) => payload.type === "accept")?.payload;
    const names = first?.type === "accept" ? requestsIn(first.values) : [];
    const kept = names.length === 0 ? "" : ` It keeps ${listOf(names, "the reported requests")} in the log.`;
    return promised === ballot
      ? `Member ${to} has a majority of promises for ${promised}, so it leads.${kept}`
      : `Member ${to} counts this promise for ${ballot} as one for ${promised}, so it leads.${kept}`;
  }
  if (hasEvent(reaction, "promiseReceived")) return `Member ${to} has a promise from ${from}, but no majority yet.`;
  if (promised !== ballot)
    return `Member ${to} ignores the promise: it is for ${ballot} and counts for no other ballot.`;
  if (role === "leader") return `Member ${to} does not need this promise: it already has a majority.`;
  return campaigns
    ? `Member ${to} is no closer to a majority: each member counts once, and only with its full report.`
    : `Member ${to} ignores the promise: it has given up ballot ${ballot}.`;
}

function ofReject(reaction: Reaction, promised: string): string {
  const { from, to } = reaction.envelope;
  if (hasEvent(reaction, "steppedDown")) return `Member ${to} no longer leads: ${from} has promised ${promised}.`;
  if (hasEvent(reaction, "electionLost")) return `Member ${to} gives up: ${from} has promised ${promised}.`;
  return hasEvent(reaction, "preVoteStarted")
    ? `Member ${from} has promised ${promised}, so ${to} must try again with a higher ballot.`
    : `Member ${to} has already moved on, so the refusal changes nothing.`;
}

function ofAccept(reaction: Reaction, { ballot, values, chosenThrough }: Extract<Message, { type: "accept" }>): string {
  const { from, to } = reaction.envelope;
  const refusal = answerOf(reaction, "reject");
  const name = ballotName(ballot);
  if (refusal !== undefined)
    return `Member ${to} refuses: it has promised ${ballotName(refusal.promised)}, which is higher than ${name}.`;
  if (answerOf(reaction, "acceptGap") !== undefined)
    return `Member ${to} is missing earlier slots, so it asks ${from} to send those first.`;
  const what = listOf(requestsIn(values), values.length === 1 ? "the entry" : "the entries");
  if (answerOf(reaction, "accepted") !== undefined)
    return `Member ${to} accepts ${what}: it has promised nothing higher than ${name}.`;
  if (reaction.after.unsynced > 0) return `Member ${to} has ${what} in memory, and waits for its disk.`;
  return values.length === 0 && chosenThrough > 0
    ? `Member ${to} learns that everything up to slot ${chosenThrough} is chosen.`
    : `Member ${to} does not answer: it belongs to no configuration that could vote on this, or is out of date.`;
}

function ofAccepted(reaction: Reaction, { ballot, from, through }: Extract<Message, { type: "accepted" }>): string {
  const { envelope, before, after } = reaction;
  const name = ballotName(ballot);
  if (after.chosenThrough > before.chosenThrough) {
    const slots = range(before.chosenThrough + 1, after.chosenThrough);
    return `Member ${envelope.to} has heard that a majority accepted ${slots}.`;
  }
  if (after.promised !== name || after.role !== "leader") return `Member ${envelope.to} no longer leads in ${name}.`;
  return through <= after.chosenThrough
    ? `Member ${envelope.to} already knows that ${range(from, through)} ${from === through ? "is" : "are"} chosen.`
    : `Member ${envelope.to} notes that ${envelope.from} has accepted it. That is not a majority yet.`;
}

function ofHeartbeat(reaction: Reaction, ballot: string): string {
  const { envelope, before, after } = reaction;
  const refusal = answerOf(reaction, "reject");
  if (refusal !== undefined)
    return `Member ${envelope.to} refuses: it has promised ${ballotName(refusal.promised)}, which is higher than ${ballot}.`;
  if (after.chosenThrough > before.chosenThrough)
    return `Member ${envelope.to} learns that everything up to slot ${after.chosenThrough} is chosen.`;
  const follows = reaction.events.find((event) => event.type === "leaderChanged");
  if (follows !== undefined && follows.leader !== null)
    return `Member ${envelope.to} follows ${memberNumber(follows.leader)} from now on.`;
  return `Member ${envelope.to} hears from its leader, so it keeps following.`;
}

/** Explains an action that no message triggered. Returns null if the command itself explains it. */
export function ofTime(member: number, event: PaxosEvent): string | null {
  if (event.type === "preVoteStarted") return `Member ${member} asks the others for support.`;
  if (event.type === "steppedDown" && event.reason === "quorumLost")
    return `Member ${member} steps down: it has not heard from a majority for a while.`;
  if (event.type === "electionLost" && event.reason === "timeout")
    return `Member ${member} gives up its ballot: too few promises arrived in time.`;
  return null;
}
