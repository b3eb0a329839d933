import { unreachable } from "../../base/codec/assert.ts";
import type { ChangeFailure, PaxosEvent } from "../../paxos/interface.ts";
import type { ConfigurationChange } from "../../paxos/configuration-change.ts";
import type { ReportedEntry, ValueBytes } from "../../paxos/messages.ts";
import type { WalRecord, RecoveredState } from "../../paxos/records.ts";
import type { ChangeView } from "./notes.ts";
import { ballotName, configurationName, memberNumber, valueName } from "./names.ts";
import type { Payload } from "./network.ts";
import type { ProposalView, ReadView } from "./notes.ts";

/** Describes a message for traces. */
export function describePayload(payload: Payload): string {
  switch (payload.type) {
    case "preVote":
      return "pre-vote request";
    case "preVoteReply":
      return payload.granted ? "pre-vote granted" : "pre-vote refused";
    case "prepare":
      return `prepare ${ballotName(payload.ballot)} from slot ${payload.fromSlot}`;
    case "promise": {
      const more = payload.nextSlot === null ? "" : `, more from slot ${payload.nextSlot}`;
      return `promise ${ballotName(payload.ballot)}: ${reported(payload.entries)}${chosenSuffix(payload.chosenThrough)}${more}`;
    }
    case "promiseNeedsSnapshot":
      return `promise ${ballotName(payload.ballot)}; the candidate needs the snapshot of slot ${payload.snapshotSlot}`;
    case "reject":
      return `reject ${ballotName(payload.ballot)}: promised ${ballotName(payload.promised)}`;
    case "accept":
      return `accept ${ballotName(payload.ballot)}: ${slots(payload.firstSlot, payload.values)}${chosenSuffix(payload.chosenThrough)}`;
    case "accepted":
      return `accepted ${ballotName(payload.ballot)}: ${range(payload.from, payload.through)}`;
    case "acceptGap":
      return `gap at ${ballotName(payload.ballot)}: expects slot ${payload.expected}`;
    case "heartbeat":
      return `heartbeat ${ballotName(payload.ballot)}${chosenSuffix(payload.chosenThrough)}`;
    case "heartbeatReply":
      return `heartbeat reply ${ballotName(payload.ballot)}${chosenSuffix(payload.chosenThrough)}`;
    case "catchUp":
      return `catch up from slot ${payload.fromSlot}${payload.gap ? ", which was lost" : ""}`;
    case "chosenEntries":
      return `chosen: ${slots(payload.fromSlot, payload.values)}${chosenSuffix(payload.chosenThrough)}`;
    case "needsSnapshot":
      return `catch-up needs the snapshot of slot ${payload.snapshotSlot}`;
    case "readIndexRequest":
      return "read index request";
    case "readIndexReply":
      return `read index ${payload.slot}`;
    case "transferLeadership":
      return `take over from ${ballotName(payload.ballot)}`;
    case "resign":
      return `resign ${ballotName(payload.ballot)} for ${memberNumber(payload.successor)}`;
    case "snapshot":
      return "snapshot";
    default:
      return unreachable(payload);
  }
}

function chosenSuffix(through: number): string {
  return through === 0 ? "" : `; chosen ≤ ${through}`;
}

function reported(entries: readonly ReportedEntry[]): string {
  if (entries.length === 0) return "nothing accepted";
  return entries
    .map(
      (entry) =>
        `${entry.slot}=${valueName(entry.value)} ${entry.chosen ? "chosen" : `at ${ballotName(entry.ballot)}`}`,
    )
    .join(", ");
}

function slots(first: number, values: readonly ValueBytes[]): string {
  return values.length === 0
    ? "nothing"
    : values.map((value, index) => `${first + index}=${valueName(value)}`).join(", ");
}

/** `slot 3` or `slots 3 to 5`. */
export function range(from: number, through: number): string {
  return from === through ? `slot ${from}` : `slots ${from} to ${through}`;
}

/**
 * Describes an event inside a member, as text to print after the member's number. Null for events that the trace leaves
 * out.
 */
export function describeEvent(member: number, event: PaxosEvent): string | null {
  switch (event.type) {
    case "preVoteStarted":
      return "requests pre-votes";
    case "campaignStarted":
      return `campaigns at ${ballotName(event.ballot)}`;
    case "promiseGiven":
      return `promises ${ballotName(event.ballot)}`;
    case "promiseReceived":
      return `counts the promise of ${memberNumber(event.from)} to ${ballotName(event.ballot)}`;
    case "electionWon":
      return `wins ${ballotName(event.ballot)} and proposes from slot ${event.fromSlot}`;
    case "electionLost":
      return `gives up ${ballotName(event.ballot)}: ${ELECTION_LOST_REASONS[event.reason]}`;
    case "leaderReady":
      return `is ready: its barrier of ${ballotName(event.ballot)} is chosen`;
    case "leaderChanged":
      if (event.leader === null) return "has no leader";
      return memberNumber(event.leader) === member
        ? null
        : `follows ${memberNumber(event.leader)} at ${ballotName(event.ballot)}`;
    case "steppedDown":
      return `steps down from ${ballotName(event.ballot)}: ${STEP_DOWN_REASONS[event.reason]}`;
    case "configurationProposed":
      return `proposes ${configurationName(event.configuration)} for all slots above ${event.slot}`;
    case "configurationChanged":
      return `uses ${configurationName(event.configuration)} for all slots above ${event.slot}`;
    case "configurationEntered":
      return `may propose above slot ${event.slot}: a quorum of its voters promised`;
    case "configurationDone":
      return `completes the change at slot ${event.slot}`;
    case "transferStarted":
      return `starts to hand over to ${memberNumber(event.to)}`;
    case "transferFailed":
      return `fails to hand over to ${memberNumber(event.to)} and stays leader`;
    default:
      return unreachable(event);
  }
}

const ELECTION_LOST_REASONS = {
  higherBallot: "there is a higher ballot",
  timeout: "no answers",
  removed: "it is no longer a voter",
} as const satisfies Record<Extract<PaxosEvent, { type: "electionLost" }>["reason"], string>;

const STEP_DOWN_REASONS = {
  higherBallot: "there is a higher ballot",
  diverged: "its state differs",
  quorumLost: "it lost contact with its quorum",
  diskStalled: "its disk does not respond",
  transferred: "it handed over",
  fenced: "it is fenced",
  removed: "it is no longer a voter",
} as const satisfies Record<Extract<PaxosEvent, { type: "steppedDown" }>["reason"], string>;

/** Describes a proposal, as text to print after its member's number. */
export function describeProposal({ id, texts, outcome, slot }: ProposalView): string {
  const name = `p${id} (${texts.join("+")})`;
  switch (outcome) {
    case "open":
      return `is asked to propose ${name}`;
    case "acknowledged":
      return `acknowledges ${name} in slot ${slot}`;
    case "notLeader":
      return `refuses ${name}: it is not the leader`;
    case "busy":
      return `refuses ${name}: too many unchosen proposals`;
    case "diskFull":
      return `refuses ${name}: its disk is full`;
    case "superseded":
      return `answers ${name}: another value was chosen in its slot`;
    case "unknown":
      return `answers ${name}: the outcome is unknown`;
    case "crashed":
      return `never answers ${name}`;
    default:
      return unreachable(outcome);
  }
}

/** Describes a read, as text to print after its member's number. */
export function describeRead({ id, outcome, answer, slot }: ReadView): string {
  switch (outcome) {
    case "open":
      return `is asked to read (r${id})`;
    case "answered":
      return `answers r${id} at slot ${slot}: ${answer.length === 0 ? "nothing" : answer.join(",")}`;
    case "refused":
      return `does not answer r${id}`;
    default:
      return unreachable(outcome);
  }
}

/** Describes a membership change, as text to print after its member's number. */
export function describeChange({ id, change, force, outcome, slot }: ChangeView): string {
  const name = `c${id} (${changeName(change)}${force ? ", forced" : ""})`;
  if (outcome === "open") return `is asked for ${name}`;
  if (outcome === "done") return `answers ${name}: done, by the configuration of slot ${slot}`;
  if (outcome === "crashed") return `never answers ${name}`;
  return outcome === "unknown"
    ? `answers ${name}: the outcome is unknown`
    : `refuses ${name}: ${CHANGE_FAILURES[outcome]}`;
}

function changeName(change: ConfigurationChange): string {
  switch (change.type) {
    case "addLearner":
      return `add ${change.member.name}`;
    case "promote": {
      const replaced = change.replaces === null ? "" : ` in place of ${memberNumber(change.replaces)}`;
      return `promote ${memberNumber(change.memberId)}${replaced}`;
    }
    case "remove":
      return `remove ${memberNumber(change.memberId)}`;
    default:
      return unreachable(change);
  }
}

const CHANGE_FAILURES = {
  unknownMember: "unknown member",
  removedMember: "the member was removed",
  nameTaken: "the name is taken",
  tooManyMembers: "there are too many members",
  lastVoter: "it is the last voter",
  notLeader: "it is not the leader, or is handing over",
  notReady: "it is not ready",
  changePending: "an earlier change is not done",
  stalePlan: "the configuration has changed since",
  learnerLags: "the learner has not caught up",
  noLiveQuorum: "the new configuration would have no live majority",
  noSuccessor: "no other voter could take over",
} as const satisfies Record<Exclude<ChangeFailure, "unknown">, string>;

/** Describes WAL records. */
export function describeRecords(records: readonly WalRecord[]): string {
  return records.length === 0 ? "nothing" : records.map(describeRecord).join(", ");
}

function describeRecord(record: WalRecord): string {
  switch (record.type) {
    case "promised":
      return `promised ${ballotName(record.ballot)}`;
    case "campaign":
      return `campaign ${ballotName(record.ballot)}`;
    case "accepted":
      return `accepted ${record.slot}=${valueName(record.value)} at ${ballotName(record.ballot)}`;
    case "learned":
      return `learned ${record.slot}=${valueName(record.value)}`;
    case "chosen":
      return `chosen ≤ ${record.through}`;
    case "probe":
      return "probe";
    default:
      return unreachable(record);
  }
}

/** Describes what a restarted member finds on its disk. */
export function describeRecovered({ promised, snapshot, entries, chosenThrough }: RecoveredState): string {
  const parts = [`promised ${ballotName(promised)}`];
  if (snapshot !== null) parts.push(`snapshot of slot ${snapshot.slot}`);
  if (entries.length > 0) {
    parts.push(
      entries
        .map(
          (entry) =>
            `${entry.slot}=${valueName(entry.value)} ${entry.learned ? "learned" : `at ${ballotName(entry.ballot)}`}`,
        )
        .join(", "),
    );
  }
  if (chosenThrough > 0) parts.push(`chosen ≤ ${chosenThrough}`);
  return parts.join("; ");
}
