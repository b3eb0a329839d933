import { describe, expect, it } from "vitest";
import { LIMITS } from "../../../../src/base/limits.ts";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { FULL_WEIGHT, LIGHT_WEIGHT } from "../../../../src/engine/state/weight.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { encodeCommand } from "../../../../src/store/commands.ts";
import { encodeOwner, NOBODY } from "../../../../src/store/owners/owner.ts";
import type { Result } from "../../../../src/store/results.ts";
import { withEtcdPrincipal } from "../../../../src/store/etcd-users/etcd-principal.ts";
import { put, withKey } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";
import type { WriteDone } from "../../../../src/engine/member/writes/write.ts";

const WRITTEN: Result = { type: "written", revision: 2 };

const asUser = (user: string, command: Uint8Array): Uint8Array => withEtcdPrincipal({ user, revision: 1 }, command);
const asOwner = (name: string, command: Uint8Array): Uint8Array =>
  Buffer.concat([encodeOwner({ ...NOBODY, name }), command]);

function leader(): WriteWorld {
  const world = new WriteWorld();
  world.leads = true;
  world.weights.set("heavy", FULL_WEIGHT).set("light", LIGHT_WEIGHT);
  return world;
}

function submit(world: WriteWorld, ...keys: string[]): void {
  for (const key of keys) world.submit(put(key, ""));
  world.router.route();
}

function applyLast(world: WriteWorld): void {
  world.router.applied(world.lastId, world.sent.at(-1)?.commands.map(() => WRITTEN) ?? []);
}

describe("a leader with expensive writes", () => {
  it.each([
    ["its own clients", false],
    ["a peer", true],
  ])("on a slow link refuses those of %s that it cannot finish, and leaves no outcome unknown", (_who, fromPeer) => {
    const world = leader();
    const outcomes = new Set<string>();
    const keepWriting = (): void => {
      const startMs = world.nowMs;
      const done: WriteDone = (outcome) => {
        // A peer gives up after 5 s, and the way to the leader and back takes 300 ms.
        const isLate = fromPeer && world.nowMs - startMs > 4_700;
        outcomes.add(isLate ? "late" : outcome instanceof SynodError ? outcome.code : outcome.type);
        keepWriting();
      };
      world.admission.enqueue(put("heavy", ""), done, fromPeer ? world.peer : null);
    };
    for (let client = 0; client < 16; client++) keepWriting();
    for (; world.nowMs < 30_000; world.nowMs += 50) {
      if (world.nowMs % 850 === 800) applyLast(world);
      world.router.expire();
      world.router.route();
    }
    expect([...outcomes].toSorted()).toEqual(["SYNOD_ERR_BUSY", "written"]);
  });

  it("proposes one heavy write at a time, and lets the others overtake", () => {
    const world = leader();
    submit(world, "heavy", "heavy", "light", "free", "heavy");
    expect(world.admission.isPacing).toBe(true);
    applyLast(world);
    submit(world, "free");
    expect(world.sentKeys).toEqual([
      ["heavy", "light", "free"],
      ["heavy", "free"],
    ]);
  });

  it("limits light writes too, without holding up heavy ones", () => {
    const world = leader();
    submit(world, ...Array.from({ length: 100 }, () => "light"), "heavy");
    expect(world.sentKeys[0]).toHaveLength(34);
    expect(world.sentKeys[0]?.at(-1)).toBe("heavy");
  });

  it("does not hold up an ordinary transaction for a flood of scans", () => {
    const world = leader();
    world.weights.set("update", 7);
    submit(world, ...Array.from({ length: 2 * LIMITS.pacedWrites.value }, () => "light"), "update");
    expect(world.sentKeys[0]?.at(-1)).toBe("update");
  });

  it.each([
    ["heavy", FULL_WEIGHT],
    ["light", LIGHT_WEIGHT],
    ["ordinary", 100],
  ])("serves another principal at once beside a flood of %s writes", (key, weight) => {
    for (const from of [asUser, asOwner]) {
      const world = leader();
      world.weights.set(key, weight).set("other", weight);
      for (let sent = 0; sent < 2 * LIMITS.pacedWrites.value; sent++) world.submit(from("a", put(key, "")));
      const answers = world.submit(from("b", put("other", "")));
      world.router.route();
      expect([world.sentKeys.flat().at(-1), answers]).toEqual(["other", []]);
    }
  });

  it("limits the heavy writes of all principals together", () => {
    const world = leader();
    for (const user of "abcdefgh") world.submit(asUser(user, put("heavy", "")));
    world.router.route();
    expect(world.sentKeys.flat()).toHaveLength(4);
  });

  it("weighs a write again when its turn comes", () => {
    const world = leader();
    world.weights.set("grows", LIGHT_WEIGHT + 1);
    submit(world, "heavy", "grows", "grows");
    world.weights.set("grows", FULL_WEIGHT);
    applyLast(world);
    world.router.route();
    expect(world.sentKeys).toEqual([["heavy"], ["grows"]]);
  });

  it.each(["notLeader", "superseded", "busy", "diskFull", "unknown"] as const)(
    "has room again after a proposal failed as %s",
    (failure) => {
      const world = leader();
      submit(world, "heavy");
      world.router.failed(world.lastId, failure);
      submit(world, "heavy");
      expect(world.sentKeys).toEqual([["heavy"], ["heavy"]]);
    },
  );

  it("refuses those that would fill its queue", () => {
    const world = leader();
    const answers = Array.from({ length: LIMITS.pacedWrites.value + 3 }, () => world.submit(put("heavy", "")));
    world.router.route();
    expect(answers.flat()).toEqual(["SYNOD_ERR_BUSY", "SYNOD_ERR_BUSY"]);
  });

  it("takes a lease renewal although its queue is full", () => {
    const world = new WriteWorld({ maxWrites: 1 });
    const commands = [put("a", ""), put("b", ""), encodeCommand({ type: "renewLease", id: 7n })];
    expect(commands.map((command) => world.submit(command))).toEqual([[], ["SYNOD_ERR_BUSY"], []]);
  });

  it("says that it holds writes back, also while its log is full", () => {
    const world = leader();
    submit(world, "free");
    expect(world.admission.holdsBack).toBe(false);
    world.logFull = true;
    submit(world, "free");
    expect(world.admission.holdsBack).toBe(true);
  });

  it("holds back those of a follower that is still receiving answers", () => {
    const world = leader();
    world.congested = true;
    for (const key of ["light", "free"]) world.submit(put(key, ""), true);
    submit(world, "heavy");
    world.congested = false;
    world.router.route();
    expect(world.sentKeys).toEqual([["free", "heavy"], ["light"]]);
  });
});

describe("a follower whose batch is answered in parts", () => {
  const LEADER = memberIdOf(1);

  it("answers each write as its outcome arrives", () => {
    const world = new WriteWorld();
    const [first, second] = [world.submit(put("a", "")), world.submit(put("b", ""))];
    world.router.route();
    world.router.forwarded(LEADER, world.lastId, [{ index: 1, outcome: WRITTEN }]);
    expect([first, second, world.router.waitsFor(LEADER)]).toEqual([[], [WRITTEN], true]);
    world.router.forwarded(LEADER, world.lastId, [{ index: 0, outcome: WRITTEN }]);
    expect([first, second, world.router.waitsFor(LEADER)]).toEqual([[WRITTEN], [WRITTEN], false]);
  });

  it("sends a refused write to the next leader once, also if the link then closes", () => {
    const world = new WriteWorld();
    const refused = world.submit(put("refused", ""));
    world.submit(put("lost", "", withKey("k")));
    world.router.route();
    world.forwarded(LEADER, world.lastId, [new SynodError("SYNOD_ERR_NO_LEADER")]);
    world.router.linkClosed(LEADER);
    world.leader = memberIdOf(2);
    world.router.route();
    expect(world.sentKeys[1]).toEqual(["refused", "lost"]);
    expect(refused).toEqual([]);
  });
});
