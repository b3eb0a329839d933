import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { put } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";

const SMALL = 1_000;
const LARGE = 1_000_000;

/** Submits one write for each key, and returns the keys of all writes that were sent so far. */
function send(world: WriteWorld, bytes: number, ...keys: string[]): string {
  for (const key of keys) world.submit(put(key, "v".repeat(bytes)));
  while (world.router.route());
  return world.sentKeys.flat().join("");
}

describe("a follower with room for two small and two large writes", () => {
  const start = (): WriteWorld => new WriteWorld({ windowBytes: 2 * SMALL });

  it("forwards another write for each one that is answered", () => {
    const world = start();
    expect(send(world, SMALL, "a", "b", "c", "d")).toBe("ab");
    world.forwarded(memberIdOf(1), world.lastId, [new SynodError("SYNOD_ERR_BUSY")]);
    expect(send(world, SMALL)).toBe("abc");
  });

  it("lets neither kind take the room of the other", () => {
    const [smallFirst, largeFirst] = [start(), start()];
    send(smallFirst, SMALL, "a", "b");
    expect(send(smallFirst, LARGE, "X", "Y", "Z")).toBe("abXY");
    send(largeFirst, LARGE, "X", "Y", "Z");
    expect(send(largeFirst, SMALL, "a", "b", "c")).toBe("XYab");
  });

  it.each([SMALL, LARGE])("has new room for writes of %i bytes when the leader changes", (bytes) => {
    const world = start();
    expect(send(world, bytes, "a", "b", "c")).toBe("ab");
    world.leader = memberIdOf(2);
    expect(send(world, bytes)).toBe("abc");
  });
});
