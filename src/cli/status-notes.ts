import { STORE_IDENTITY } from "../base/codec/formats.ts";
import { AUTHORS_SINCE } from "../store/owners/author.ts";
import { printable, shellWord } from "../base/text/printable.ts";
import { chooseAdvice } from "../api/archiving.ts";
import type { PeerStatus, Status } from "../api/service.ts";
import { formatPeers } from "../engine/bootstrap/peer-list.ts";
import { explainOldCopies } from "../engine/cluster/copied-directory-advice.ts";
import { explainLostVoters } from "../engine/cluster/lost-voters.ts";
import { compareMemberNames } from "../paxos/ids.ts";
import type { ArchiveStatus } from "../engine/cluster/types.ts";

/**
 * If an archive lags by more than this, the status suggests `synod backup forget`, because its archiver may be gone.
 */
const STOPPED_MS = 5_000;

/** The statuses that `synod status` has collected. */
export interface Answers {
  /** The member that was asked first. The table shows its configuration. */
  readonly first: Status;
  /** The peers of the first member, each with its status if it answered. */
  readonly others: readonly { readonly peer: PeerStatus; readonly found: Status | null }[];
  /** The answers from the user's other endpoints, which may include members outside that configuration. */
  readonly given: readonly Status[];
}

/** The text below the table of `synod status`. */
export function statusNotes({ first, others, given }: Answers): string {
  const listed = [first, ...others.flatMap(({ found }) => found ?? [])];
  const unlisted = given.filter(({ cluster }) => cluster === null || cluster === first.cluster);
  const answered = [...new Map([...unlisted, ...listed].map((each) => [each.id, each])).values()];
  answered.sort((a, b) => compareMemberNames(a.name, b.name));
  const { refusals } = listed.find(({ role }) => role === "leader") ?? first;
  return [
    originNote(first),
    clustersNote([first, ...given]),
    ...(first.archives ?? []).map(archiveNote),
    ...new Set(listed.flatMap(forkNotes)),
    ...answered.map(listNote),
    ...refusals.map((why) => note(`Some writes are refused. ${why}`)),
    updateNote(listed, others),
    oldCopiesNote(listed) ?? lostNote(first, listed),
    ...reportNotes(answered, (member) => [...member.security.problems, ...refusedLinks(member)]),
    // The other members would report the same differences between clocks from their side.
    ...reportNotes([first], clockProblems),
    accessNote(answered),
    uncheckedNote(others),
  ].join("");
}

/** A paragraph of the lines that are set. They quote members, so control characters are escaped. */
function note(...lines: readonly (string | false | null)[]): string {
  return `\n${lines.map((line) => (line ? `${printable(line)}\n` : "")).join("")}`;
}

/** Each distinct text of the items, with the names of the items that have it. */
function namesByText<T extends { readonly name: string }>(
  items: readonly T[],
  textsOf: (item: T) => readonly string[],
) {
  const names = new Map<string, Set<string>>();
  for (const item of items) for (const text of textsOf(item)) names.getOrInsert(text, new Set()).add(item.name);
  return [...names].map(([text, some]) => ({ text, names: [...some].join(", "), several: some.size > 1 }));
}

/** One note for each problem, however many members have it. */
function reportNotes(members: readonly Status[], problemsOf: (member: Status) => readonly string[]): string[] {
  return namesByText(members, problemsOf).map(({ text, names, several }) =>
    note(`${names} ${several ? "report" : "reports"}: ${text}`),
  );
}

function refusedLinks({ peers }: Status): string[] {
  return namesByText(peers, ({ link, refused }) => (link === "up" || refused === null ? [] : [refused])).map(
    ({ text, names, several }) =>
      `The ${several ? "links" : "link"} to ${names} ${several ? "are" : "is"} refused: ${text}`,
  );
}

function clockProblems({ peers }: Status): string[] {
  return peers.flatMap(({ name, clockSkewMs: skewMs }) =>
    skewMs === undefined
      ? []
      : [`The clock of ${name} is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? "ahead" : "behind"}.`],
  );
}

/** A note if the members enforce different access rules. Empty members do not count, because they have no data. */
function accessNote(answered: readonly Status[]): string {
  const members = answered.filter(({ cluster }) => cluster !== null);
  const copies = namesByText(members, ({ security: { clients, access } }) => [
    `clients ${clients}, ${access === null ? "no access.json" : `access.json ${access}`}`,
  ]);
  if (copies.length < 2) return "";
  const open = members.filter(({ security }) => security.clients !== "Require").map(({ name }) => name);
  return note(
    "The members differ in access.json. A client gets the rules of the member that it reaches.",
    ...copies.map(({ text, names }) => `  ${names}: ${text}`),
    open.length > 0 &&
      open.length < members.length &&
      `WARNING: anybody can read and write through ${open.join(", ")}.`,
  );
}

/** A note naming the members that run but did not answer us, because the other notes say nothing about them. */
function uncheckedNote(others: Answers["others"]): string {
  const names = others.filter(({ peer, found }) => found === null && peer.link === "up").map(({ peer }) => peer.name);
  if (names.length === 0) return "";
  return note(
    `Not checked from here: the disks and security files of ${names.join(", ")}. To ask them, give --endpoint a URL for each member, or set SYNOD_KEY_DIR in place of SYNOD_CREDENTIALS.`,
  );
}

function clustersNote(members: readonly Status[]): string {
  const clusters = namesByText(members, ({ cluster }) => (cluster === null ? [] : [cluster]));
  if (clusters.length < 2) return "";
  return note(
    "WARNING: the endpoints belong to different clusters. The table shows only the first of these.",
    ...clusters.map(({ text, names }) => `  ${names}: cluster ${text}`),
  );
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
  return note(
    `Cluster ${cluster} was ${how} at ${at}${how === "bootstrapped" ? "" : `, from ${from} revision ${revision}`}.`,
  );
}

function archiveNote({ name, revision, unarchivedMs, error, choose, warning }: ArchiveStatus): string {
  const end = revision === null ? "has no full backup of this cluster" : `reaches revision ${revision}`;
  const age =
    unarchivedMs === 0
      ? "No write waits for it"
      : `The oldest write that it lacks is ${Math.ceil(unarchivedMs / 1_000)} s old`;
  return note(
    `The archive ${name} ${end}. ${age}.`,
    unarchivedMs > STOPPED_MS && "If it has moved or has ended for good, run: synod backup forget",
    ...[error, warning].map((text) => text && `The archiver reports: ${text}`),
    choose && chooseAdvice(choose),
  );
}

function forkNotes({ forks = [], machine }: Status): string[] {
  return forks.map(({ id, name }) =>
    machine === STORE_IDENTITY.name
      ? note(
          `ALARM: the log has forked. ${name} (${id}) may hold the last copy of acknowledged writes. See: synod fork --help`,
        )
      : note(`ALARM: the state of ${name} (${id}) differs from another member's. See: synod fork --help`),
  );
}

function listNote({ name, waiting, mismatch }: Status): string {
  if (waiting !== undefined) return note(`${name} waits. ${waiting}`);
  return mismatch === undefined ? "" : note(`${name} does not match its list of peers. ${mismatch}`);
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
  return note(
    copies.message,
    `Stop all members, and run this with the data directory of ${copies.newest}:`,
    `  synod recover --data DIRECTORY --peers ${shellWord(formatPeers(voters))}`,
    "If that exits with 0, start it, and the others with empty directories. On Kubernetes, run `synod recover --kubernetes NAME` instead.",
  );
}

/** A note listing the missing voters if there is no leader. Otherwise empty. */
function lostNote(first: Status, listed: readonly Status[]): string {
  const lost = first.leader === null && first.cluster !== null ? explainLostVoters(first, listed) : null;
  return lost === null ? "" : note(lost);
}

/**
 * During an update, a note saying what the cluster cannot do yet, and which members it is waiting for. Otherwise empty.
 */
function updateNote(listed: readonly Status[], others: Answers["others"]): string {
  const ofStore = listed.some(({ machine }) => machine === STORE_IDENTITY.name) ? AUTHORS_SINCE : 0;
  const newest = Math.max(ofStore, ...listed.map(({ newestStateVersion }) => newestStateVersion));
  if (listed.some(({ cluster, stateVersion }) => cluster !== null && stateVersion >= newest)) return "";
  const older = listed.filter(({ newestStateVersion }) => newestStateVersion < newest).map(({ name }) => name);
  const silent = others.filter(({ found }) => found === null).map(({ peer }) => peer.name);
  const steps = [
    older.length > 0 && `the new release, without --hold-state-version, on ${older.join(", ")}`,
    silent.length > 0 && `an answer from ${silent.join(", ")}`,
  ].filter(Boolean);
  if (steps.length === 0 || listed.every(({ cluster }) => cluster === null)) return "";
  const lacksAuthors = listed.every(({ stateVersion }) => stateVersion < ofStore);
  const effect = lacksAuthors ? "Writes get no time and no author" : "New kinds of requests are refused";
  return note(`${effect} until the state version rises. That needs ${steps.join(", and ")}.`);
}
