import { Command } from "commander";
import type { PeerStatus, Status } from "../api/service.ts";
import type { Members } from "../api/types.ts";
import { ballotText } from "../paxos/ballot.ts";
import { compareMemberNames } from "../paxos/ids.ts";
import { fetchStatus, MemberClient } from "../engine/calls/member-client.ts";
import { chooseEndpoint, clientEndpoints } from "./endpoint.ts";
import { describeHealth } from "../client/admin/describe-health.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { type Answers, statusNotes } from "./status-notes.ts";
import { formatTable } from "./table.ts";
import { connectLimitMs, SLOWEST_CONNECTION_MS } from "../client/connect-timeouts.ts";

/** Timeout for querying each of the other members on a fast link. A paused member must not delay the table. */
const OTHERS_MS = 1_500;
const HEAD = ["MEMBER", "ROLE", "LEADER", "BALLOT", "CHOSEN", "APPLIED", "REVISION", "LINKS", "RTT", "SYNC", "ADDRESS"];

export function statusCommand(): Command {
  return withEndpoint(new Command("status"))
    .description("show the members: role, leader, ballot and progress")
    .option("--json", "print the status of the member at --endpoint as JSON")
    .action(showStatus);
}

async function showStatus(flags: EndpointFlags & { readonly json?: true }): Promise<void> {
  const endpoint = await chooseEndpoint(flags.endpoint);
  const client = new MemberClient(endpoint, { timeoutMs: SLOWEST_CONNECTION_MS });
  const startMs = performance.now();
  const status = await client.status();
  if (flags.json === true) return void process.stdout.write(`${JSON.stringify(status, null, 2)}\n`);
  const { others, given } = await askPeers(
    status.peers,
    clientEndpoints(flags.endpoint).filter((url) => url !== endpoint),
    connectLimitMs(OTHERS_MS, performance.now() - startMs),
  );
  const reports = others.some(({ peer, found }) => found === null && peer.link === "up")
    ? await client.members().catch(() => null)
    : null;
  const rows = others.map(({ peer, found }) => statusRow(peer.name, found, peer.address, reportedRole(peer, reports)));
  const { voters, learners } = status.configuration;
  const own = [...voters, ...learners].find(({ id }) => id === status.id);
  rows.push(statusRow(status.name, status, own?.address ?? new URL(endpoint).host, ""));
  rows.sort(([a = ""], [b = ""]) => compareMemberNames(a, b));
  process.stdout.write(formatTable(HEAD, rows) + statusNotes({ first: status, others, given }));
}

/**
 * Fetches each peer's status. Tries the user's endpoints first, because the advertised addresses may be unreachable
 * from here, as with a port-forward.
 */
async function askPeers(
  peers: readonly PeerStatus[],
  endpoints: readonly string[],
  timeoutMs: number,
): Promise<Omit<Answers, "first">> {
  const ask = (urls: readonly string[]) => Promise.all(urls.map((url) => fetchStatus(url, timeoutMs)));
  const answers = await ask(endpoints);
  const given = answers.filter((answer) => answer !== null);
  const answerOf = ({ id }: PeerStatus): Status | null => answers.find((answer) => answer?.id === id) ?? null;
  const missing = peers.filter((peer) => answerOf(peer) === null).map(({ address }) => `http://${address}`);
  answers.push(...(await ask(missing.filter((url) => !endpoints.includes(url)))));
  // A member that restarted with an empty directory has a new id. It must not be shown as down.
  const emptyAnswerOf = ({ name }: PeerStatus): Status | null =>
    answers.find((answer) => answer?.name === name && answer.cluster === null) ?? null;
  return { others: peers.map((peer) => ({ peer, found: answerOf(peer) ?? emptyAnswerOf(peer) })), given };
}

/** The role of a member that does not answer us, as the leader reports it. */
function reportedRole({ id, link, refused }: PeerStatus, reports: Members | null): string {
  const { health = null, leader, role } = reports?.members.find((member) => member.id === id) ?? {};
  if (health === null) return `no answer, link ${refused === null ? link : `refused: ${refused}`}`;
  const name = leader === true ? "leader" : role === "voter" ? "follower" : role;
  return `${name}, ${describeHealth(health)} (reported)`;
}

function statusRow(name: string, status: Status | null, address: string, otherwise: string): string[] {
  if (status === null) return [name, otherwise, "-", "-", "-", "-", "-", "-", "-", "-", address];
  const links = `${status.peers.filter((peer) => peer.link === "up").length}/${status.peers.length}`;
  return [
    name,
    roleOf(status),
    status.leader ?? "-",
    ballotText(status.ballot),
    String(status.chosen),
    String(status.applied),
    String(status.revision ?? "-"),
    links,
    slowest(status.peers.map((peer) => peer.roundTripMs)),
    slowest([status.timings?.syncMs]),
    address,
  ];
}

function slowest(timesMs: readonly (number | undefined)[]): string {
  const measured = timesMs.filter((ms) => ms !== undefined);
  return measured.length === 0 ? "-" : `${Math.ceil(Math.max(...measured))}ms`;
}

function roleOf({ fence, cluster, role, diskFull, health }: Status): string {
  if (fence !== null) return `fenced (${fence.kind}): ${fence.reason}`;
  if (cluster === null) return "notBootstrapped";
  return [role, ...(diskFull ? ["disk full"] : []), ...(health.ready ? [] : [describeHealth(health)])].join(", ");
}
