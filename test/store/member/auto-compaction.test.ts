import { describe, expect, it } from "vitest";
import { decodeCommand } from "../../../src/store/commands.ts";
import { Compactor, type Retention } from "../../../src/store/member/auto-compaction.ts";
import { fake } from "../../engine/member/fake.ts";

const MINUTE = 60_000;

/** A leader that keeps history for 10 minutes, and has plenty of memory. short-memory.long.test.ts has the other case. */
class World {
  nowMs = 0;
  revision = 1;
  compactRevision = 0;
  leads = true;
  /** The compactions that were proposed. */
  readonly proposed: number[] = [];
  finish: () => void = () => {};
  readonly compactor: Compactor;

  constructor(retention: Retention = { ms: 10 * MINUTE }) {
    this.compactor = new Compactor(
      fake(() => ({
        state: {
          revision: this.revision,
          compactRevision: this.compactRevision,
        },
        mayPropose: this.leads,
        memory: { own: { usedBytes: 0 }, smallestQuota: 100 },
        writes: {
          submitAsLeader: (bytes, done) => {
            const command = decodeCommand(bytes);
            if (command.type !== "compact") return;
            this.proposed.push(command.revision);
            this.finish = () => {
              this.compactRevision = command.revision;
              (done as () => void)();
            };
          },
        },
      })),
      { nowMs: () => this.nowMs },
      { retention },
    );
  }

  /** One write a minute. */
  passes(minutes: number): void {
    for (let minute = 0; minute < minutes; minute++) {
      this.compactor.tick();
      this.finish();
      this.nowMs += MINUTE;
      this.revision += 1;
    }
    this.compactor.tick();
  }
}

describe("history is compacted", () => {
  it("once it is older than the retention period, a minute at a time", () => {
    const world = new World();
    world.passes(10);
    expect(world.proposed).toEqual([1]);
    world.passes(3);
    expect(world.proposed).toEqual([1, 2, 3, 4]);
  });

  it("not for its age, if the retention has no end", () => {
    const world = new World({ ms: Infinity });
    world.passes(98);
    expect(world.proposed).toEqual([]);
  });

  it("every five minutes, if the retention counts revisions", () => {
    const world = new World({ revisions: 7 });
    world.passes(19);
    expect(world.proposed).toEqual([4, 9]);
  });

  it("not at all while nothing new is written", () => {
    const world = new World();
    world.passes(12);
    world.finish();
    const { revision } = world;
    for (let second = 0; second < 3_600; second++) {
      world.nowMs += 1_000;
      world.compactor.tick();
      world.finish();
    }
    expect(world.proposed.at(-1)).toBe(revision);
    expect(world.proposed.length).toBeLessThan(14);
  });

  it("by the leader only; a new one knows how old the history is", () => {
    const world = new World();
    world.leads = false;
    world.passes(10);
    expect(world.proposed).toEqual([]);
    world.leads = true;
    world.compactor.tick();
    expect(world.proposed).toEqual([1]);
  });
});
