import type { MemoryAccounting } from "../../net/memory-accounting/accounting.ts";
import type { MemberSample, PeerSample } from "./sample.ts";
import { allMembers, type Configuration, quorumSize } from "../../paxos/configuration.ts";
import type { Latency } from "../../paxos/interface.ts";
import type { MemberProgress } from "../../paxos/followers.ts";
import type { Fence } from "../../engine/storage/directory/fence-file.ts";
import type { MemberDirectory } from "../../engine/storage/interface.ts";
import type { LinkStatus } from "../../engine/transport/link-status.ts";
import type { Member } from "../../engine/member/member.ts";
import { type Problem, isLive } from "../../engine/member/status.ts";

/** The inputs of `sampleMember`. `member` is null before the bootstrap, and when the directory is fenced. */
export interface SampleSources {
  readonly storage: MemberDirectory;
  readonly member: Member | null;
  readonly links: readonly LinkStatus[];
  readonly configuration: Configuration;
  readonly fence: Fence | null;
  readonly forked: boolean;
  readonly problem: Problem | null;
  readonly version: string;
  readonly cpuThrottled: number;
  readonly writePauseMs: number;
  readonly outages: MemberSample["outages"];
  readonly accounting: MemoryAccounting;
}

/** Collects what the metrics report about a member. */
export function sampleMember(sources: SampleSources): MemberSample {
  const { storage, member, links, configuration, fence } = sources;
  const { walBytes, segments, bytesSinceSnapshot, snapshotBytes, waitingBytes } = storage.stats();
  const { voters, learners } = configuration;
  return {
    version: sources.version,
    memberName: storage.identity.name,
    memberId: storage.identity.id,
    cluster: storage.bootstrap?.cluster ?? "",
    live: isLive(sources.problem),
    ready: sources.problem === null,
    problem: sources.problem,
    cpuThrottled: sources.cpuThrottled,
    writePauseSeconds: sources.writePauseMs / 1_000,
    outages: sources.outages,
    clientBytes: sources.accounting.used,
    clientKeptBytes: sources.accounting.kept,
    unauthenticatedBytes: sources.accounting.unauthenticated.used,
    clientLimitBytes: sources.accounting.limit,
    fence: fence?.kind ?? null,
    forked: sources.forked,
    voters: voters.length,
    learners: learners.length,
    quorum: voters.length === 0 ? 0 : quorumSize(configuration),
    reachableVoters: reachableVoters(sources),
    walBytes,
    walSegments: segments,
    bytesSinceSnapshot,
    snapshotBytes,
    unsyncedBytes: waitingBytes,
    peers: samplePeers(links, slotsBehind(member, configuration), member),
    syncPeakSeconds: (member?.core.timeouts.syncMs ?? 0) / 1_000,
    electionTimeoutSeconds: Math.round(member?.core.electionTimeoutMs ?? 0) / 1_000,
    diskStallSeconds: Math.round(member?.core.timeouts.diskStallMs ?? 0) / 1_000,
    ...sampleCore(member, fence),
  };
}

function sampleCore(member: Member | null, fence: Fence | null) {
  const core = member?.core.status();
  return {
    role: fence !== null ? "fenced" : (core?.role ?? "learner"),
    diskFull: member?.diskFull ?? false,
    ballotRound: core?.ballot.round ?? 0,
    leaderChanges: member?.knowsLatestElection === true ? member.applier.leaderChanges : null,
    chosenSlot: core?.chosenThrough ?? 0,
    appliedSlot: member?.appliedSlot ?? 0,
    snapshotSlot: core?.snapshotSlot ?? 0,
    configurationSlot: core?.configurationSlot ?? 0,
    stateVersion: member?.state.version ?? 0,
    stateBytes: member?.memory.own.usedBytes ?? 0,
    stateQuotaBytes: member?.memory.own.quotaBytes ?? 0,
    unchosenBytes: core?.unchosenBytes ?? 0,
    queues: member?.queues() ?? {},
  };
}

function reachableVoters({ storage, member, links, configuration, fence }: SampleSources): number {
  const linked = new Set<string>(links.filter((link) => link.state === "up").map((link) => link.peer));
  if (member !== null && fence === null) linked.add(storage.identity.id);
  return configuration.voters.filter((voter) => linked.has(voter.id) && member?.isLive(voter.id) === true).length;
}

/**
 * On the leader: how many slots each member is behind, by name, based on what members have reported in this ballot.
 * Empty on other members.
 */
function slotsBehind(member: Member | null, configuration: Configuration): ReadonlyMap<string, number> {
  if (member === null || !member.leads) return new Map();
  const { chosenThrough, progress } = member.membersView();
  const reported = new Map<string, MemberProgress>(progress.map((one) => [one.memberId, one]));
  const lags = new Map<string, number>();
  for (const { id: memberId, name } of allMembers(configuration)) {
    const one = reported.get(memberId);
    if (memberId === member.self || one === undefined || one.chosenThrough === 0) continue;
    const lag = Math.max(0, chosenThrough - one.chosenThrough);
    lags.set(name, Math.min(lag, lags.get(name) ?? lag));
  }
  return lags;
}

/**
 * Makes one sample per member name. While a member is being replaced, the old and the new one share a name. Two series
 * with the same label would be ambiguous, and a label with the member id would add a series with every replacement.
 */
function samplePeers(
  links: readonly LinkStatus[],
  lags: ReadonlyMap<string, number>,
  member: Member | null,
): PeerSample[] {
  const byName = new Map<string, PeerSample>();
  for (const link of links) {
    const name = link.name === "" ? "unknown" : link.name;
    const sample = samplePeer(name, link, lags.get(name) ?? null, member?.core.timeouts.latencyOf(link.peer) ?? null);
    const other = byName.get(name);
    byName.set(name, other === undefined ? sample : merge(sample, other));
  }
  return [...byName.values()];
}

function samplePeer(name: string, link: LinkStatus, lagSlots: number | null, latency: Latency | null): PeerSample {
  const { queuedBytes, sentMessages, sentBytes, receivedMessages, receivedBytes, dropped, connects } = link;
  const up = link.state === "up";
  return {
    name,
    up,
    refused: !up && link.refused !== null,
    lagSlots,
    roundTripSeconds: latency === null ? null : latency.roundTripMs / 1_000,
    queuedBytes,
    sentMessages,
    sentBytes,
    receivedMessages,
    receivedBytes,
    dropped,
    connects,
  };
}

function merge(one: PeerSample, other: PeerSample): PeerSample {
  return {
    name: one.name,
    up: one.up || other.up,
    refused: !(one.up || other.up) && (one.refused || other.refused),
    lagSlots: one.lagSlots,
    roundTripSeconds: one.roundTripSeconds ?? other.roundTripSeconds,
    queuedBytes: one.queuedBytes + other.queuedBytes,
    sentMessages: one.sentMessages + other.sentMessages,
    sentBytes: one.sentBytes + other.sentBytes,
    receivedMessages: one.receivedMessages + other.receivedMessages,
    receivedBytes: one.receivedBytes + other.receivedBytes,
    dropped: one.dropped + other.dropped,
    connects: one.connects + other.connects,
  };
}
