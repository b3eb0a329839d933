import { ballotText, ZERO_BALLOT } from "../../paxos/ballot.ts";
import type { ServiceEvent, Status } from "../../api/service.ts";
import type { LocalNode } from "../local-node.ts";

/** A node as the manager lists it, with its latest status. The status is null if the node did not respond in time. */
export interface ViewNode extends LocalNode {
  readonly status: Status | null;
}

/** Styles text for the terminal, or returns it unchanged if color is disabled. */
export type Paint = (style: Style, text: string) => string;
export type Style = "bold" | "dim" | "good" | "warn" | "bad" | "name";

const CODES: Readonly<Record<Style, string>> = { bold: "1", dim: "2", good: "32", warn: "33", bad: "31", name: "36" };

export const plain: Paint = (_style, text) => text;
export const coloured: Paint = (style, text) => `\u001b[${CODES[style]}m${text}\u001b[0m`;

const COLUMNS = [
  ["NODE", 4],
  ["STATE", 8],
  ["ROLE", 10],
  ["BALLOT", 9],
  ["CHOSEN", 9],
  ["APPLIED", 9],
  ["REVISION", 9],
  ["LINKS", 5],
  ["URL", 0],
] as const;

/** A heading, then one line for each node. */
export function statusLines(nodes: readonly ViewNode[], paint: Paint): string[] {
  const head = COLUMNS.map(([title, width]) => title.padEnd(width)).join("  ");
  return [paint("dim", head), ...nodes.map((node) => statusLine(node, paint))];
}

/** One line about a node. Unknown numbers are shown as a dash. */
export function statusLine(node: ViewNode, paint: Paint): string {
  const { status } = node;
  const cells = [
    node.name,
    node.state,
    roleOf(node),
    status === null ? "-" : ballotText(status.ballot),
    text(status?.chosen),
    text(status?.applied),
    text(status?.revision ?? undefined),
    status === null ? "-" : linksOf(status),
    node.url,
  ];
  const padded = cells.map((cell, index) => cell.padEnd(COLUMNS[index]?.[1] ?? 0));
  return padded
    .map((cell, index) => {
      if (index === 0) return paint("name", cell);
      if (index === 1)
        return paint(node.state === "running" ? "good" : node.state === "crashed" ? "bad" : "warn", cell);
      return index === 2 && cell.startsWith("leader") ? paint("bold", cell) : cell;
    })
    .join("  ")
    .trimEnd();
}

/**
 * The parts of a node's line that are worth printing again when they change: all but the numbers that grow with every
 * write.
 */
export function statusDigest(node: ViewNode): string {
  const { status } = node;
  return [
    node.state,
    node.url,
    roleOf(node),
    status === null ? "-" : `${ballotText(status.ballot)} ${linksOf(status)}`,
  ].join(" ");
}

/** One line about an event, or null for a type that is not shown. */
export function eventLine(event: ServiceEvent, paint: Paint): string | null {
  const description = describeEvent(event);
  if (description === null) return null;
  const [style, sentence] = description;
  return `${paint("dim", clock(event.timeMs))}  ${paint("name", event.memberName.padEnd(3))} ${paint(style, sentence)}`;
}

/** The text to print after the node's name. */
export function describeEvent(event: ServiceEvent): [Style, string] | null {
  const named = event["ballot"] as Status["ballot"] | undefined;
  const ballot = ballotText(named ?? ZERO_BALLOT);
  switch (event.type) {
    case "preVoteStarted":
      return ["dim", "hears from no leader and starts a pre-vote"];
    case "campaignStarted":
      return ["warn", `campaigns with ballot ${ballot}`];
    case "promiseGiven":
      return ["dim", `promises ballot ${ballot} to ${named?.memberName ?? "another member"}`];
    case "promiseReceived":
      return ["dim", `receives the promise of ${memberName(event["from"])} for ballot ${ballot}`];
    case "electionWon":
      return ["good", `wins the election with ballot ${ballot}`];
    case "electionLost":
      return ["warn", `loses the election with ballot ${ballot} (${reasonOf(event)})`];
    case "leaderReady":
      return ["good", `leads with ballot ${ballot} and serves requests`];
    case "leaderChanged":
      return describeLeader(event, ballot);
    case "steppedDown":
      return ["warn", `steps down from ballot ${ballot} (${reasonOf(event)})`];
    case "transferStarted":
      return ["dim", `hands leadership to ${memberName(event["to"])}`];
    case "transferFailed":
      return ["warn", `failed to hand leadership to ${memberName(event["to"])}`];
    case "configurationProposed":
      return ["warn", `proposes the members ${membersOf(event["configuration"])} (slot ${slotOf(event)})`];
    case "configurationChanged":
      return ["dim", `now has the members ${membersOf(event["configuration"])} (slot ${slotOf(event)})`];
    case "configurationEntered":
      return ["dim", `has promises from a quorum of the new members, for all slots above ${slotOf(event)}`];
    case "configurationDone":
      return ["good", `completes the change of members at slot ${slotOf(event)}`];
    case "bootstrapped":
      return ["dim", "receives the bootstrap record"];
    case "fenced":
      return ["bad", `fences itself (${reasonOf(event)})`];
    default:
      return null;
  }
}

function describeLeader(event: ServiceEvent, ballot: string): [Style, string] | null {
  const leader = event["leader"] === null ? null : memberName(event["leader"]);
  if (leader === event.memberName) return null;
  return leader === null ? ["warn", "knows no leader"] : ["dim", `follows ${leader} (ballot ${ballot})`];
}

const REASONS: Readonly<Record<string, string>> = {
  higherBallot: "another member has a higher ballot",
  timeout: "no quorum promised in time",
  diverged: "its state differs",
  quorumLost: "cannot reach a quorum",
  diskStalled: "its disk stalled",
  transferred: "leadership was handed over",
  fenced: "it is fenced",
  removed: "it is no longer a voter",
};

function reasonOf(event: ServiceEvent): string {
  const reason = typeof event["reason"] === "string" ? event["reason"] : "no reason given";
  return REASONS[reason] ?? reason;
}

/** Formats a member list, such as `n1, n2 and the learner n3`. */
function membersOf(value: unknown): string {
  const { voters, learners } = (value ?? {}) as { voters?: unknown; learners?: unknown };
  const names = (members: unknown): string[] => (Array.isArray(members) ? members.map(memberName) : []);
  const learning = names(learners).map((name) => `the learner ${name}`);
  return [names(voters).join(", "), ...learning].join(" and ");
}

function slotOf(event: ServiceEvent): string {
  return typeof event["slot"] === "number" ? String(event["slot"]) : "?";
}

/** The node whose promise has arrived; null for other events. */
export function promisedBy(event: ServiceEvent): string | null {
  return event.type === "promiseReceived" ? memberName(event["from"]) : null;
}

function memberName(value: unknown): string {
  if (typeof value === "string") return value;
  const { name } = (value ?? {}) as { name?: unknown };
  return typeof name === "string" ? name : "?";
}

export function roleOf({ state, status }: ViewNode): string {
  if (state !== "running") return "-";
  if (status === null) return "no answer";
  return status.cluster === null ? "notBootstrapped" : status.role;
}

function linksOf(status: Status): string {
  return `${status.peers.filter((peer) => peer.link === "up").length}/${status.peers.length}`;
}

function text(value: number | undefined): string {
  return value === undefined ? "-" : String(value);
}

/** Local time of day, to the millisecond. */
function clock(timeMs: number): string {
  const date = new Date(timeMs);
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, "0")}`;
}

const CA_FLAG = '--cacert "$SYNOD_CREDENTIALS/ca.crt"';
const SECURE_CURL = `curl ${CA_FLAG} --oauth2-bearer "$(cat "$SYNOD_CREDENTIALS/token")"`;
const SECURE_ETCDCTL = `etcdctl ${CA_FLAG} --cert "$SYNOD_CREDENTIALS/tls.crt" --key "$SYNOD_CREDENTIALS/tls.key"`;

/**
 * How printed commands invoke synod: through npx if npm started this process. `--no-install` keeps npx from fetching
 * the package of that name on npm, which is not ours.
 */
export function programName(): string {
  return process.env["npm_command"] === undefined ? "synod" : "npx --no-install synod";
}

/** Getting-started hints for the new cluster. `flags`, such as ` --data DIR`, points the printed commands at it. */
export function usageLines(
  leader: { readonly name: string; readonly url: string; readonly etcd?: string },
  other: string,
  links: { readonly page: string; readonly console: string },
  flags: string,
  paint: Paint,
  credentials?: string,
): string[] {
  const synod = programName();
  const isSecure = credentials !== undefined;
  const [curl, etcdctl] = isSecure ? [SECURE_CURL, SECURE_ETCDCTL] : ["curl", "etcdctl"];
  const at = (url: string): string => (isSecure ? url.replace(/^(http:\/\/)?/, "https://") : url);
  return [
    "",
    `${paint("bold", "Watch the cluster, and learn how it works")}, in a browser:`,
    `  ${links.page}`,
    `${paint("bold", "See its members, keys and locks")}, in the console:`,
    `  ${links.console}`,
    `${paint("bold", "Write and read a key")}, through any node:`,
    ...(isSecure ? [`  export SYNOD_CREDENTIALS=${JSON.stringify(credentials)}`] : []),
    `  ${curl} -X PUT --data 'hello' ${at(other)}/v1/kv/greeting`,
    `  ${curl} ${at(leader.url)}/v1/kv/greeting`,
    ...(leader.etcd === undefined
      ? []
      : [
          `${paint("bold", "Use etcd's tools")} on the same keys:`,
          `  ${etcdctl} --endpoints ${at(leader.etcd)} get greeting`,
        ]),
    `${paint("bold", "Kill the leader")}, from another terminal in this directory:`,
    `  ${synod} dev kill leader${flags}`,
    `  ${synod} dev start${flags}`,
    `${paint("bold", "Add and remove nodes")}, while the cluster serves:`,
    `  ${synod} dev add${flags}`,
    `  ${synod} dev remove leader${flags}`,
    `Ctrl-C stops everything.`,
    "",
  ];
}
