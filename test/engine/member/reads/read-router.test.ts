import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { ErrorCode } from "../../../../src/base/errors/table.ts";
import { ReadRouter } from "../../../../src/engine/member/reads/read-router.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import { plain } from "../outcome.ts";
import { fake } from "../fake.ts";

const TIMEOUT_MS = 5_000;

/** A router with a fake member that tests control. Null in `answers` means that the read may use the state. */
class ReadWorld {
  readonly router: ReadRouter;
  nowMs = 0;
  knowsLeader = true;
  appliedSlot = 0;
  readonly asked: number[] = [];

  constructor(maxReads?: number) {
    this.router = new ReadRouter(
      fake(() => ({
        clock: { nowMs: () => this.nowMs },
        waitMs: () => TIMEOUT_MS,
        linkedLeader: null,
        core: { leads: this.knowsLeader, step: (input) => input.type === "read" && this.asked.push(input.readId) },
        applier: { slot: slot(this.appliedSlot) },
      })),
      maxReads,
    );
  }

  submit(): (ErrorCode | null)[] {
    const answers: (ErrorCode | null)[] = [];
    this.router.submit((error) => void answers.push(plain(error)));
    return answers;
  }

  /** Answers the latest request to the core. */
  confirm(at: number, readId = this.asked.at(-1) as number): void {
    this.router.outcome({ readId, ok: true, slot: slot(at) });
  }

  apply(through: number): void {
    this.appliedSlot = through;
    this.router.release();
  }
}

describe("linearizable reads", () => {
  it("of one turn share one request to the core, and later reads send another", () => {
    const world = new ReadWorld();
    world.submit();
    world.submit();
    world.router.route();
    expect(world.asked).toHaveLength(1);
    world.router.route();
    expect(world.asked).toHaveLength(1);
    world.submit();
    world.router.route();
    expect(new Set(world.asked).size).toBe(2);
  });

  it("wait until this member has applied the named slot", () => {
    const world = new ReadWorld();
    const answers = world.submit();
    world.router.route();
    world.apply(6);
    world.confirm(7);
    world.router.release();
    expect(answers).toEqual([]);
    world.apply(7);
    expect(answers).toEqual([null]);
    expect(world.router.held).toBe(0);
  });

  it("do not wait for a slot that is already applied", () => {
    const world = new ReadWorld();
    const answers = world.submit();
    world.router.route();
    world.apply(8);
    world.confirm(7);
    world.router.release();
    expect(answers).toEqual([null]);
  });

  it("each wait for their own slot, even if a later request returns a lower one", () => {
    const world = new ReadWorld();
    const ask = () => {
      const answers = world.submit();
      world.router.route();
      return { answers, id: world.asked.at(-1) as number };
    };
    const [high, low] = [ask(), ask()];
    world.confirm(9, high.id);
    world.confirm(4, low.id);
    world.apply(4);
    expect([high.answers, low.answers]).toEqual([[], [null]]);
    world.apply(9);
    expect([high.answers, low.answers]).toEqual([[null], [null]]);
  });

  it("ask nothing while no leader is known", () => {
    const world = new ReadWorld();
    world.knowsLeader = false;
    world.submit();
    world.router.route();
    expect(world.asked).toEqual([]);
    world.knowsLeader = true;
    world.router.route();
    expect(world.asked).toHaveLength(1);
  });

  it("ask again, with a new id, if no leader answered (rule 11, linearizable reads)", () => {
    const world = new ReadWorld();
    const answers = world.submit();
    world.router.route();
    const first = world.asked[0] as number;
    world.router.outcome({ readId: first, ok: false });
    expect(answers).toEqual([]);
    world.router.route();
    expect(world.asked).toHaveLength(2);
    expect(world.asked[1]).not.toBe(first);
    world.confirm(0, first);
    world.router.release();
    expect(answers).toEqual([]);
    world.confirm(0);
    world.router.release();
    expect(answers).toEqual([null]);
  });

  it("are refused as busy above the limit, until one is answered", () => {
    const world = new ReadWorld(1);
    world.submit();
    expect(world.submit()).toEqual(["SYNOD_ERR_BUSY"]);
    expect(world.router.held).toBe(1);
    world.router.route();
    world.confirm(0);
    world.router.release();
    expect(world.submit()).toEqual([]);
  });

  it("time out whether they wait for a leader, for its answer or for their slot", () => {
    const world = new ReadWorld();
    const unapplied = world.submit();
    world.router.route();
    world.confirm(5);
    const unconfirmed = world.submit();
    world.router.route();
    const unasked = world.submit();
    world.nowMs = 1;
    const later = world.submit();
    world.nowMs = TIMEOUT_MS - 1;
    world.router.expire();
    expect([unapplied, unconfirmed, unasked]).toEqual([[], [], []]);
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    world.confirm(0);
    world.apply(5);
    expect([unapplied, unconfirmed, unasked]).toEqual([
      ["SYNOD_ERR_TIMEOUT"],
      ["SYNOD_ERR_TIMEOUT"],
      ["SYNOD_ERR_TIMEOUT"],
    ]);
    expect(later).toEqual([]);
    expect(world.router.held).toBe(1);
  });

  it("fail with the reason when they time out without a leader", () => {
    const world = new ReadWorld();
    world.knowsLeader = false;
    const answers = world.submit();
    world.router.route();
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    expect(answers).toEqual(["SYNOD_ERR_NO_LEADER"]);
  });

  it("are not lost if they are submitted while another read times out", () => {
    const world = new ReadWorld();
    let second: (ErrorCode | null)[] = [];
    world.router.submit(() => void (second = world.submit()));
    world.nowMs = TIMEOUT_MS;
    world.router.expire();
    world.router.route();
    world.confirm(0);
    world.router.release();
    expect(second).toEqual([null]);
    expect(world.router.held).toBe(0);
  });

  it.each([
    ["before", true],
    ["after", false],
  ])(
    "that have time left are still answered when others of the same question time out, %s it is confirmed",
    (_, expiresFirst) => {
      const world = new ReadWorld();
      const early = world.submit();
      world.nowMs = 100;
      const late = world.submit();
      world.router.route();
      if (!expiresFirst) world.confirm(5);
      world.nowMs = TIMEOUT_MS;
      world.router.expire();
      if (expiresFirst) world.confirm(5);
      world.apply(5);
      expect([early, late]).toEqual([["SYNOD_ERR_TIMEOUT"], [null]]);
      expect(world.router.held).toBe(0);
    },
  );

  it("all fail with the reason when the member stops", () => {
    const world = new ReadWorld();
    const answers = [world.submit()];
    world.router.route();
    world.confirm(5);
    answers.push(world.submit());
    world.router.route();
    answers.push(world.submit());
    world.router.stop(new SynodError("SYNOD_ERR_FENCED"));
    world.confirm(0);
    world.apply(5);
    expect(answers).toEqual([["SYNOD_ERR_FENCED"], ["SYNOD_ERR_FENCED"], ["SYNOD_ERR_FENCED"]]);
    expect(world.router.held).toBe(0);
  });

  it("are answered exactly once, and see every slot that was chosen before they began", async () => {
    const anyStep = fc.oneof(
      { weight: 3, arbitrary: fc.record({ do: fc.constant("submit" as const) }) },
      { weight: 3, arbitrary: fc.record({ do: fc.constant("route" as const), knowsLeader: fc.boolean() }) },
      {
        weight: 3,
        arbitrary: fc.record({
          do: fc.constant("outcome" as const),
          pick: fc.nat(),
          ok: fc.boolean(),
          ahead: fc.nat({ max: 5 }),
        }),
      },
      { weight: 2, arbitrary: fc.record({ do: fc.constant("apply" as const), slots: fc.nat({ max: 4 }) }) },
      fc.record({ do: fc.constant("wait" as const), ms: fc.nat({ max: 2_000 }) }),
    );
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 60, size: "max" }), (steps) => {
        const world = new ReadWorld();
        /** The highest chosen slot, which the core names for a read. */
        let chosen = 0;
        const reads: { readonly mustSee: number; readonly answers: { code: ErrorCode | null; sees: number }[] }[] = [];
        for (const step of steps) {
          if (step.do === "submit") {
            const read: (typeof reads)[number] = { mustSee: chosen, answers: [] };
            world.router.submit((error) => void read.answers.push({ code: plain(error), sees: world.appliedSlot }));
            reads.push(read);
          } else if (step.do === "route") {
            world.knowsLeader = step.knowsLeader;
            world.router.route();
          } else if (step.do === "outcome" && world.asked.length > 0) {
            chosen += step.ahead;
            const readId = world.asked[step.pick % world.asked.length] as number;
            world.router.outcome(step.ok ? { readId, ok: true, slot: slot(chosen) } : { readId, ok: false });
          } else if (step.do === "apply") world.apply(Math.min(chosen, world.appliedSlot + step.slots));
          else if (step.do === "wait") {
            world.nowMs += step.ms;
            world.router.expire();
          }
        }
        world.router.stop(new SynodError("SYNOD_ERR_STOPPING"));
        expect(world.router.held).toBe(0);
        for (const { mustSee, answers } of reads) {
          expect(answers).toHaveLength(1);
          if (answers[0]?.code === null) expect(answers[0].sees).toBeGreaterThanOrEqual(mustSee);
        }
      }),
      { numRuns: 300 },
    );
  });
});
