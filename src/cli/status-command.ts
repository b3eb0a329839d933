import { Command } from "commander";
import { STORE_IDENTITY } from "../base/codec/formats.ts";
import { chooseAdvice } from "../api/archiving.ts";
import type { ArchiveStatus } from "../engine/cluster/types.ts";
import type { PeerStatus, Status } from "../api/service.ts";
import type { Members } from "../api/types.ts";
import { ballotText } from "../paxos/ballot.ts";
import { explainLostVoters } from "../engine/cluster/lost-voters.ts";
import { fetchStatus, MemberClient } from "../engine/calls/member-client.ts";
import { chooseEndpoint, clientEndpoints } from "./endpoint.ts";
import { describeHealth } from "../client/admin/describe-health.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { explainOldCopies } from "../engine/cluster/copied-directory-advice.ts";
import { formatPeers } from "../engine/bootstrap/peer-list.ts";
import { formatTable } from "./table.ts";
import { connectLimitMs, SLOWEST_CONNECTION_MS } from "../client/connect-timeouts.ts";
import { printable, shellWord } from "../base/text/printable.ts";

/** Timeout for querying each of the other members on a fast link. A paused member must not delay the table. */
const OTHERS_MS = 1_500;
const HEAD = ["MEMBER", "ROLE", "LEADER", "BALLOT", "CHOSEN", "APPLIED", "REVISION", "LINKS", "RTT", "SYNC", "ADDRESS"];
/**
 * If an archive lags by more than this, the status suggests `synod backup forget`, because its archiver may be gone.
 */
const STOPPED_MS = 5_000;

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
  const others = await askPeers(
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
  rows.sort(([a = ""], [b = ""]) => a.localeCompare(b, "en", { numeric: true }));
  const all = [status, ...others.map(({ found }) => found)];
  const lists = [...forkNotes(all), ...all.map(listNote)];
  const lost = oldCopiesNote(all.filter((each) => each !== null)) ?? lostNote(status);
  const { refusals } = all.find((each) => each?.role === "leader") ?? status;
  const notes = [
    originNote(status),
    ...(status.archives ?? []).map(archiveNote),
    ...lists,
    ...refusals.map((why) => `\nSome writes are refused. ${why}\n`),
    updateNote(status, others),
    lost,
    securityNote(status),
  ];
  process.stdout.write(formatTable(HEAD, rows) + notes.join(""));
}

function originNote({ cluster, origin }: Status): string {
  if (origin === undefined) return "";
  const {
    how,
    at,
    revision,
    ancestors: [last],
  } = origin;
  const from = last === undefined ? "a snapshot of etcd at" : `cluster ${last.cluster} at slot ${last.slot} and`;
  return `\nCluster ${cluster} was ${how} at ${at}${how === "bootstrapped" ? "" : `, from ${from} revision ${revision}`}.\n`;
}

function archiveNote({ name, revision, unarchivedMs, error, choose, warning }: ArchiveStatus): string {
  const end = revision === null ? "has no full backup of this cluster" : `reaches revision ${revision}`;
  const age =
    unarchivedMs === 0
      ? "No write waits for it"
      : `The oldest write that it lacks is ${Math.ceil(unarchivedMs / 1_000)} s old`;
  const lines = [
    `The archive ${name} ${end}. ${age}.`,
    unarchivedMs > STOPPED_MS && "If it has moved or has ended for good, run: synod backup forget",
    ...[error, warning].map((text) => text && `The archiver reports: ${text}`),
    choose && chooseAdvice(choose),
  ];
  return `\n${lines.map((line) => (line ? `${printable(line)}\n` : "")).join("")}`;
}

function forkNotes(all: readonly (Status | null)[]): Set<string> {
  const notes = all.flatMap((status) =>
    (status?.forks ?? []).map(({ id, name }) =>
      status?.machine === STORE_IDENTITY.name
        ? `\nALARM: the log has forked. ${name} (${id}) may hold the last copy of acknowledged writes. See: synod fork --help\n`
        : `\nALARM: the state of ${name} (${id}) differs from another member's. See: synod fork --help\n`,
    ),
  );
  return new Set(notes);
}

function listNote(status: Status | null): string {
  if (status?.waiting !== undefined) return `\n${status.name} waits. ${status.waiting}\n`;
  return status?.mismatch === undefined
    ? ""
    : `\n${status.name} does not match its list of peers. ${status.mismatch}\n`;
}

/**
 * Fetches each peer's status. Tries the user's endpoints first, because the advertised addresses may be unreachable
 * from here, as with a port-forward.
 */
async function askPeers(
  peers: readonly PeerStatus[],
  endpoints: readonly string[],
  timeoutMs: number,
): Promise<readonly { readonly peer: PeerStatus; readonly found: Status | null }[]> {
  const ask = (urls: readonly string[]) => Promise.all(urls.map((url) => fetchStatus(url, timeoutMs)));
  const answers = await ask(endpoints);
  const answerOf = ({ id }: PeerStatus): Status | null => answers.find((answer) => answer?.id === id) ?? null;
  const missing = peers.filter((peer) => answerOf(peer) === null).map(({ address }) => `http://${address}`);
  answers.push(...(await ask(missing.filter((url) => !endpoints.includes(url)))));
  // A member that restarted with an empty directory has a new id. It must not be shown as down.
  const emptyAnswerOf = ({ name }: PeerStatus): Status | null =>
    answers.find((answer) => answer?.name === name && answer.cluster === null) ?? null;
  return peers.map((peer) => ({ peer, found: answerOf(peer) ?? emptyAnswerOf(peer) }));
}

/** The role of a member that does not answer us, as the leader reports it. */
function reportedRole({ id, link, refused }: PeerStatus, reports: Members | null): string {
  const { health = null, leader, role } = reports?.members.find((member) => member.id === id) ?? {};
  if (health === null) return `no answer, link ${refused === null ? link : `refused: ${refused}`}`;
  const name = leader === true ? "leader" : role === "voter" ? "follower" : role;
  return `${name}, ${describeHealth(health)} (reported)`;
}

/**
 * A note listing the member's unusable security files, and the peers whose clocks differ from its own. Usually empty.
 */
function securityNote({ name, security, peers }: Status): string {
  const clocks = peers.flatMap(({ name: peer, clockSkewMs: skewMs }) =>
    skewMs === undefined
      ? []
      : [`The clock of ${peer} is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? "ahead" : "behind"}.`],
  );
  return [...security.problems, ...clocks].map((problem) => `\n${name} reports: ${problem}\n`).join("");
}

/**
 * Advice for a cluster that lost its quorum because members were restored from old volume snapshots. Null if the log
 * has forked, because there is then no newest member to recover from.
 */
function oldCopiesNote(all: readonly Status[]): string | null {
  if (all.some(({ health, forks }) => health.ready || forks !== undefined)) return null;
  // Take the voters from the most up-to-date member that is not fenced. A fenced one may know only the initial ones.
  const [witness] = all.filter(({ fence }) => fence === null).sort((a, b) => b.chosen - a.chosen);
  const voters = witness?.configuration.voters ?? [];
  const copies = explainOldCopies(voters, all);
  if (copies === null) return null;
  return (
    `\n${copies.message}\nStop all members, and run this with the data directory of ${copies.newest}:\n` +
    `  synod recover --data DIRECTORY --peers ${shellWord(formatPeers(voters))}\n` +
    "If that exits with 0, start it, and the others with empty directories. On Kubernetes, run `synod recover --kubernetes NAME` instead.\n"
  );
}

/** A note listing the missing voters if there is no leader. Otherwise empty. */
function lostNote(status: Status): string {
  const lost = status.leader === null && status.cluster !== null ? explainLostVoters(status) : null;
  return lost === null ? "" : `\n${lost}\n`;
}

/**
 * During an update, a note saying what the cluster cannot do yet, and which members it is waiting for. Otherwise empty.
 */
export function updateNote(
  { stateVersion, newestStateVersion }: Status,
  others: readonly { readonly peer: PeerStatus; readonly found: Partial<Status> | null }[],
): string {
  if (stateVersion >= newestStateVersion) return "";
  const awaited = others.filter(({ found }) => (found?.newestStateVersion ?? 0) < newestStateVersion);
  if (awaited.length === 0) return "";
  const names = awaited.map(({ peer }) => peer.name).join(", ");
  return `\nThe update is not complete: new kinds of requests are refused until ${names} ${awaited.length === 1 ? "runs" : "run"} the new release.\n`;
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
