import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { EventStreams, type FollowedPod } from "../../../src/controller/member-api/event-streams.ts";
import { key } from "../../security/cluster-key/keys.ts";
import { FakeMember } from "../../support/fake-member.ts";
import { ManualClock } from "../../support/manual-clock.ts";

describe("the event streams of member pods", () => {
  let member: FakeMember;
  let clock: ManualClock;
  let streams: EventStreams;
  let changes: string[];
  let leaders: string[];
  let waiting: (() => void)[];
  beforeEach(async () => {
    member = await FakeMember.start("x-0", "1".repeat(32));
    member.keys = new KeyRing([key(1)]);
    clock = new ManualClock();
    [changes, leaders, waiting] = [[], [], []];
    streams = new EventStreams({
      clock,
      urlOf: () => member.url,
      keysOf: async () => member.keys,
      onElection: () => {},
      onLeader: ({ uid }, { round }) => leaders.push(`${uid} ${round}`),
      onChange: ({ uid }) => {
        changes.push(uid);
        for (const wake of waiting.splice(0)) wake();
      },
    });
  });
  afterEach(async () => {
    streams.stop();
    await member.close();
  });

  const pod = (uid: string, ip = "10.0.0.1"): FollowedPod => ({ key: "n/x", name: "x-0", uid, ip });
  async function until(holds: () => boolean): Promise<void> {
    while (!holds()) await new Promise<void>((resolve) => waiting.push(resolve));
  }

  it("report an opened stream and events that can change the leader or the members, and no others", async () => {
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    member.tell("promiseGiven");
    member.tell("leaderChanged");
    await until(() => changes.length === 2);
    member.tell("electionWon");
    await until(() => changes.length === 3);
    expect(streams.open).toBe(1);
  });

  it("report who leads, when they open and after each election", async () => {
    member.cluster = "c".repeat(32);
    member.voters = [{ id: member.memberId, name: "x-0", address: "x-0:7400" }];
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    expect(streams.latestLeaders()).toEqual([]);
    member.leader = { name: "x-0", round: 3, memberId: member.memberId };
    member.tell("leaderChanged");
    await until(() => changes.length === 2);
    member.endStreams();
    await clock.scheduled();
    expect(streams.latestLeaders()).toEqual([]);
    member.leader = { name: "x-0", round: 4, memberId: member.memberId };
    clock.advance(100);
    while (leaders.length < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(leaders).toEqual(["a 3", "a 4"]);
    expect(streams.latestLeaders()).toMatchObject([{ pod: { uid: "a" }, info: { leader: "x-0", round: 4 } }]);
  });

  it("reconnect after a broken connection, and report a change because events may have been missed", async () => {
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    member.endStreams();
    await clock.scheduled();
    expect(streams.open).toBe(0);
    clock.advance(100);
    await until(() => changes.length === 2);
  });

  it("retry with increasing pauses of up to 2 s while the member does not answer", async () => {
    const { url } = member;
    await member.close();
    streams = new EventStreams({
      clock,
      urlOf: () => url,
      keysOf: async () => new KeyRing([key(1)]),
      onChange: ({ uid }) => changes.push(uid),
      onElection: () => {},
      onLeader: () => {},
    });
    streams.follow(pod("a"));
    const pauses: (number | null)[] = [];
    for (let attempt = 0; attempt < 7; attempt++) {
      await clock.scheduled();
      pauses.push(clock.nextMs);
      clock.advance(2_000);
    }
    expect(pauses).toEqual([100, 200, 400, 800, 1_600, 2_000, 2_000]);
    member = await FakeMember.start("x-0", "1".repeat(32));
  });

  it("have one connection for each pod, and replace it when the pod's address changes", async () => {
    streams.follow(pod("a"));
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    expect(member.streams).toBe(1);
    streams.follow(pod("a", "10.0.0.2"));
    await until(() => changes.length === 2);
    while (streams.open > 1) await new Promise((resolve) => setImmediate(resolve));
    expect(changes).toEqual(["a", "a"]);
  });

  it("end when the pod is deleted", async () => {
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    streams.unfollow("a");
    while (member.streams > 0) await new Promise((resolve) => setImmediate(resolve));
    clock.advance(60_000);
    expect(changes).toEqual(["a"]);
  });

  it("reconnect after an event whose id cannot be sent as a header", async () => {
    streams.follow(pod("a"));
    await until(() => changes.length === 1);
    member.send("id: \u0001☃\nevent: fenced\ndata: {}\n\n");
    await until(() => changes.length === 2);
    member.endStreams();
    await vi.waitUntil(() => (clock.advance(2_000), changes.length === 3), 10_000);
  });

  it("are not used up by the pods of one namespace", () => {
    const followed = new Set<string>();
    const keysOf = async ({ key }: FollowedPod) => (followed.add(key), null);
    streams = new EventStreams({
      clock,
      keysOf,
      urlOf: () => member.url,
      onElection() {},
      onLeader() {},
      onChange() {},
    });
    for (let index = 0; index < 5_000; index++) streams.follow({ ...pod(String(index)), key: `evil/${index}` });
    streams.follow(pod("a"));
    expect(followed.has("n/x")).toBe(true);
  });
});
