import { ballotName } from "../../simulation/scenario/names.ts";
import { type Envelope, isHeartbeat, type Payload } from "../../simulation/scenario/network.ts";
import type { MemberView } from "../runner/member-view.ts";
import type { Recording } from "../runner/recording.ts";
import { messageText } from "./message-text.ts";
import { isRequest, requestsIn, valueText } from "./value-text.ts";

/** The terms on which the pictures depend, in the order in which the lessons explain them. */
const TERMS = ["member", "majority", "leader", "accept", "chosen", "log", "heartbeat", "ballot", "promise"] as const;

type Term = (typeof TERMS)[number];

/** Every word that a picture prints. A picture leaves out whatever has an empty label. */
export interface Labels {
  role(member: MemberView): string;
  promise(member: MemberView): string;
  /** A message's label, short enough to fit on its arrow. */
  message(envelope: Envelope): string;
  /** The whole message with its sender and receiver, for tooltips and screen readers. */
  detail(envelope: Envelope): string;
  /** An entry in the table of the log. */
  value(name: string): string;
  /** The label of a log entry beside a member. Only clients' writes get one, so that internal entries take no room. */
  request(name: string): string;
  ballot(name: string): string;
  /** Null while the table of the log stays hidden. */
  readonly log: { readonly caption: string; readonly slot: string; readonly chosen: string } | null;
}

const LOG = {
  caption: 'The log. Only you see the "chosen" row. ✓: the member knows it too.',
  slot: "slot",
  chosen: "chosen",
};

/** The labels at frame `at`. They use only the terms that the reader knows by then. */
export function labelsOf(recording: Recording, at: number): Labels {
  const known = termsAt(recording, at);
  const message = ({ payload }: Envelope): string => messageLabel(payload, known);
  return {
    role: (member) => roleLabel(member, known),
    promise: ({ promised }) =>
      known.has("ballot") && promised !== "0" ? `${known.has("promise") ? "promised" : "ballot"} ${promised}` : "",
    message,
    detail: (envelope) =>
      known.has("promise") ? messageText(envelope) : `${envelope.from}→${envelope.to} ${message(envelope)}`,
    value: valueText,
    request: (name) => (isRequest(name) ? name : ""),
    ballot: (name) => (known.has("ballot") && name !== "0" ? name : ""),
    log: known.has("log") ? LOG : null,
  };
}

function roleLabel({ role }: MemberView, known: ReadonlySet<Term>): string {
  if (role === "down" || role === "absent") return role;
  if (role === "fenced") return "disk failed";
  return known.has("leader") ? role : "";
}

const FIXED: Readonly<Partial<Record<Payload["type"], string>>> = {
  preVote: "support me?",
  heartbeat: "I lead",
  heartbeatReply: "I follow",
  reject: "refused",
  catchUp: "what is chosen?",
  chosenEntries: "chosen",
  acceptGap: "I missed some",
  readIndexRequest: "a read",
  readIndexReply: "read slot",
  transferLeadership: "take over",
  resign: "resign",
  promiseNeedsSnapshot: "promise",
  needsSnapshot: "snapshot needed",
};

function messageLabel(payload: Payload, known: ReadonlySet<Term>): string {
  if (isHeartbeat(payload) && !known.has("heartbeat")) return "";
  const ballot = "ballot" in payload && known.has("ballot") ? ballotName(payload.ballot) : "";
  switch (payload.type) {
    case "preVoteReply":
      return payload.granted ? "yes" : "no";
    case "prepare":
      return phrase(known.has("promise") ? "prepare" : "follow me", ballot);
    case "promise": {
      const report = shortList(requestsIn(payload.entries.map(({ value }) => value)));
      return known.has("promise") ? `promise ${ballot}${report && `: ${report}`}` : "I follow";
    }
    case "accept":
      if (payload.values.length === 0) return known.has("heartbeat") ? "I lead" : "";
      return phrase(known.has("accept") ? "accept" : "note", shortList(requestsIn(payload.values)), ballot);
    case "accepted":
      return phrase(known.has("accept") ? "accepted" : "noted", ballot);
    default:
      return FIXED[payload.type] ?? payload.type;
  }
}

/** Values on a message's arrow are truncated to this many characters. */
const MAX_LIST_LENGTH = 5;

function shortList(names: readonly string[]): string {
  const list = names.join(",");
  return list.length > MAX_LIST_LENGTH ? `${list.slice(0, MAX_LIST_LENGTH - 1)}…` : list;
}

function phrase(...words: string[]): string {
  return words.filter((word) => word !== "").join(" ");
}

/**
 * The terms that the reader knows at frame `at`. A lesson writes a term in `**bold**` where it explains it, and earlier
 * lessons have explained the terms before it. A script that explains none of them may use them all.
 */
function termsAt({ script, frames }: Recording, at: number): ReadonlySet<Term> {
  const places = TERMS.map((term) => script.commands.findIndex(({ words }) => words[0]?.includes(`**${term}**`)));
  const unread = frames[at + 1]?.command ?? Infinity;
  const next = places.findIndex((place) => place > unread);
  const last = places.findLastIndex((place) => place >= 0);
  if (last === -1) return new Set(TERMS);
  return new Set(TERMS.slice(0, next === -1 ? last + 1 : next));
}
