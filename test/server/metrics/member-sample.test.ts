import { describe, expect, it } from "vitest";
import { MemoryAccounting } from "../../../src/net/memory-accounting/accounting.ts";
import { sampleMember, type SampleSources } from "../../../src/server/metrics/member-sample.ts";
import type { Configuration } from "../../../src/paxos/configuration.ts";
import { memberId, type Slot } from "../../../src/paxos/ids.ts";
import type { LinkStatus } from "../../../src/engine/transport/link-status.ts";

const SELF = memberId("1".repeat(32));
const SECOND = memberId("2".repeat(32));
const THIRD = memberId("3".repeat(32));
const NEW_MEMBER = memberId("4".repeat(32));

const who = (name: string, id: typeof SELF): Configuration["voters"][number] => ({
  name,
  id,
  address: `${name}:7400`,
});
const CONFIGURATION: Configuration = {
  voters: [who("m1", SELF), who("m2", SECOND), who("m3", THIRD)],
  learners: [who("m3", NEW_MEMBER)],
  removed: [],
};

function link(name: string, peer: typeof SELF, fields: Partial<LinkStatus> = {}): LinkStatus {
  return {
    peer,
    name,
    state: "up",
    address: null,
    queuedBytes: 1,
    refused: null,
    sentMessages: 1,
    sentBytes: 10,
    receivedMessages: 1,
    receivedBytes: 10,
    dropped: 0,
    connects: 1,
    ...fields,
  };
}

/** The leader of three members. `progress` is what the others have reported. */
function leader(
  progress: readonly { memberId: typeof SELF; chosenThrough: number }[],
): NonNullable<SampleSources["member"]> {
  return {
    self: SELF,
    leads: true,
    isLive: () => true,
    diskFull: false,
    forks: [],
    appliedSlot: 90 as Slot,
    state: {
      revision: 5,
      version: 2,
      compactRevision: 2,
      counts: { keys: 4, sessions: 3, idempotencyKeys: 2 },
      bytes: { current: 100, history: 20, store: 150, heap: 5 },
    },
    memory: { own: { usedBytes: 160, quotaBytes: 1_000 } },
    queues: () => ({ writes: 1 }),
    watches: { size: 0, lag: 0 },
    core: {
      electionTimeoutMs: 400,
      timeouts: { syncMs: 2, diskStallMs: 1_500, latencyOf: () => null },
      status: () => ({
        role: "leader",
        ballot: { round: 3, memberId: SELF },
        chosenThrough: 100,
        snapshotSlot: 50,
        configurationSlot: 7,
        unchosenBytes: 6,
      }),
    },
    membersView: () => ({ chosenThrough: 100, progress }),
  } as unknown as NonNullable<SampleSources["member"]>;
}

function sources(fields: Partial<SampleSources> = {}): SampleSources {
  const stats = { walBytes: 1, segments: 2, bytesSinceSnapshot: 3, snapshotBytes: 4, waitingBytes: 5 };
  const storage = {
    identity: { name: "m1", id: SELF },
    bootstrap: { cluster: "c".repeat(32) },
    stats: () => stats,
  };
  return {
    storage: storage as unknown as SampleSources["storage"],
    member: leader([]),
    links: [],
    configuration: CONFIGURATION,
    fence: null,
    forked: false,
    problem: null,
    version: "1.0.0",
    cpuThrottled: 0,
    writePauseMs: 0,
    outages: [],
    accounting: new MemoryAccounting(1024),
    ...fields,
  };
}

describe("a sample of a member", () => {
  it("counts linked voters as reachable, and the member itself while it votes", () => {
    const links = [link("m2", SECOND), link("m3", THIRD, { state: "down" }), link("m3", NEW_MEMBER)];
    expect(sampleMember(sources({ links }))).toMatchObject({ voters: 3, learners: 1, quorum: 2, reachableVoters: 2 });
    expect(sampleMember(sources({ links, fence: { kind: "disk", reason: "EIO" } }))).toMatchObject({
      reachableVoters: 1,
      role: "fenced",
      fence: "disk",
    });
  });

  it("shows on the leader how far each peer is behind, if the peer has reported it", () => {
    const links = [link("m2", SECOND), link("m3", THIRD)];
    const member = leader([
      { memberId: SECOND, chosenThrough: 93 },
      { memberId: THIRD, chosenThrough: 0 },
    ]);
    const lags = sampleMember(sources({ links, member })).peers.map(({ name, lagSlots }) => [name, lagSlots]);
    expect(lags).toEqual([
      ["m2", 7],
      ["m3", null],
    ]);
  });

  it("merges two members with the same name: up if one is up, summed counters, the smaller lag", () => {
    const links = [
      link("m3", THIRD, { state: "down", refused: "it was removed", sentBytes: 5 }),
      link("m3", NEW_MEMBER, { sentBytes: 7 }),
    ];
    const member = leader([
      { memberId: THIRD, chosenThrough: 10 },
      { memberId: NEW_MEMBER, chosenThrough: 98 },
    ]);
    expect(sampleMember(sources({ links, member })).peers).toEqual([
      expect.objectContaining({ name: "m3", up: true, refused: false, sentBytes: 12, connects: 2, lagSlots: 2 }),
    ]);
  });

  it("contains zeros before the bootstrap", () => {
    const empty: Configuration = { voters: [], learners: [], removed: [] };
    expect(sampleMember(sources({ member: null, configuration: empty, problem: "notBootstrapped" }))).toMatchObject({
      role: "learner",
      voters: 0,
      quorum: 0,
      reachableVoters: 0,
      chosenSlot: 0,
      ready: false,
      peers: [],
    });
  });
});
