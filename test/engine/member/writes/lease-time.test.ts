import { describe, expect, it } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/store/commands.ts";
import { put, TIME_BALLOT } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";

const GRANT = encodeCommand({ type: "grantLease", id: 7n, ttlMs: 1_000, nonce: 1, retry: { kind: "none" } });
const RENEW = encodeCommand({ type: "renewLease", id: 7n });

function leading(): WriteWorld {
  const world = new WriteWorld();
  world.leads = true;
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
    world.submit(put("a", "1"));
    world.router.route();
    world.nowMs = 1;
    world.submit(command);
    world.router.route();
    expect(sentTypes(world)).toEqual([
      ["timestamp", "advanceTime", "put"],
      ["timestamp", "advanceTime", type],
    ]);
    expect(decodeCommand(world.sent[1]?.commands[1] as Uint8Array)).toEqual({
      type: "advanceTime",
      timeMs: 1,
      ballot: TIME_BALLOT,
    });
  });
});

describe("a leader without writes", () => {
  it("does not advance log time again before the last command was chosen, or failed", () => {
    const world = leading();
    for (const nowMs of [0, 500, 1_000]) {
      world.nowMs = nowMs;
      world.router.proposeTime();
    }
    expect(world.sent).toHaveLength(1);
    world.router.failed(world.lastId, "busy");
    world.router.proposeTime();
    expect(world.sent).toHaveLength(2);
  });
});
