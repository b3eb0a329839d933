import { describe, expect, it } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/store/commands.ts";
import { put, TIME_BALLOT } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";

const GRANT = encodeCommand({ type: "grantLease", id: 7n, ttlMs: 1_000, nonce: 1, retry: { kind: "none" } });
const RENEW = encodeCommand({ type: "renewLease", id: 7n });

function leading(hasDeadlines = true): WriteWorld {
  const world = new WriteWorld({ logTimeMs: 1_000, deadlineTimeMs: 250 });
  world.leads = true;
  world.hasDeadlines = hasDeadlines;
  return world;
}

/** The types of the commands in each proposal. */
const sentTypes = ({ sent }: WriteWorld): string[][] =>
  sent.map(({ commands }) => commands.map((command) => decodeCommand(command).type));

describe("a proposal that grants or renews a lease", () => {
  it.each([
    ["grantLease", GRANT],
    ["renewLease", RENEW],
  ])("first sets log time, however recent the last one is: %s", (type, command) => {
    const world = leading();
    world.logTimeMs = 100_000;
    world.submit(put("a", "1"));
    world.router.route();
    world.nowMs = 1;
    world.logTimeMs = 100_001;
    world.submit(command);
    world.router.route();
    expect(sentTypes(world)).toEqual([
      ["advanceTime", "put"],
      ["advanceTime", type],
    ]);
    expect(decodeCommand(world.sent[1]?.commands[0] as Uint8Array)).toEqual({
      type: "advanceTime",
      timeMs: 100_001,
      ballot: TIME_BALLOT,
    });
  });
});

describe("a leader without writes", () => {
  it("advances log time every 250 ms while there are leases", () => {
    const world = leading();
    for (world.nowMs = 0; world.nowMs <= 1_000; world.nowMs += 50) {
      world.router.keepTime();
      if (world.sent.length > 0) world.router.applied(world.lastId, [{ type: "timeAdvanced" }]);
    }
    expect(sentTypes(world)).toEqual(Array.from({ length: 5 }, () => ["advanceTime"]));
    expect(world.ended).toEqual([]);
  });

  it("does not advance it again before the last command was chosen, or failed", () => {
    const world = leading();
    for (const nowMs of [0, 500, 1_000]) {
      world.nowMs = nowMs;
      world.router.keepTime();
    }
    expect(world.sent).toHaveLength(1);
    world.router.failed(world.lastId, "busy");
    world.router.keepTime();
    expect(world.sent).toHaveLength(2);
  });

  it("leaves it alone while there are no leases, and when it no longer leads", () => {
    const idle = leading(false);
    idle.router.keepTime();
    expect([idle.router.keepsTime, idle.sent]).toEqual([false, []]);
    const follower = leading();
    follower.leads = false;
    follower.router.keepTime();
    expect([follower.router.keepsTime, follower.sent]).toEqual([false, []]);
  });
});
