import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { MemberId } from "../../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import type { Result } from "../../../../src/store/results.ts";
import { put, withKey } from "../../../store/helpers.ts";
import { keyOf, type SentBatch, WriteWorld } from "./write-world.ts";

const WRITTEN: Result = { type: "written", revision: 7 };

const pick = fc.nat();
const anyFailure = fc.constantFrom("notLeader", "superseded", "busy", "diskFull", "unknown");
const anyLeader = fc.constantFrom(null, 1, 2);
const anyCode = fc.constantFrom(null, "SYNOD_ERR_NO_LEADER", "SYNOD_ERR_BUSY", "SYNOD_ERR_OUTCOME_UNKNOWN");
const anyStep = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constant("submit" as const), repeatable: fc.boolean(), fromPeer: fc.boolean() }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      do: fc.constant("route" as const),
      leads: fc.boolean(),
      leader: anyLeader,
      linkTakesMore: fc.boolean(),
    }),
  },
  fc.record({ do: fc.constant("apply" as const), pick }),
  fc.record({ do: fc.constant("fail" as const), pick, failure: anyFailure }),
  /** The leader answers a forwarded batch. It leaves the last `later` writes for another answer. */
  fc.record({ do: fc.constant("answer" as const), pick, code: anyCode, later: fc.nat({ max: 1 }) }),
  fc.record({ do: fc.constant("close" as const), leader: fc.constantFrom(1, 2) }),
  fc.record({ do: fc.constant("wait" as const), ms: fc.nat({ max: 2_000 }) }),
);
type Step = typeof anyStep extends fc.Arbitrary<infer T> ? T : never;

/** A write, with its answers and the answers that its attempts allow. */
interface Known {
  readonly repeatable: boolean;
  readonly answers: ReturnType<WriteWorld["submit"]>;
  sent: number;
  /** Attempts that certainly had no effect. */
  undone: number;
}

/** Runs random steps against a router, and tracks their effect on each write. */
class Play {
  readonly world = new WriteWorld({ maxWrites: 8, batchCommands: 2, timeoutMs: 5_000 });
  readonly writes = new Map<string, Known>();
  /** Batches that have ended. Late or repeated answers to them may still arrive. */
  readonly #over = new Set<SentBatch>();
  /** How many writes of each forwarded batch have been answered. */
  readonly #answered = new Map<SentBatch, number>();
  #seen = 0;

  step(step: Step): void {
    this.#take(step);
    for (const { commands } of this.world.sent.slice(this.#seen))
      for (const write of this.#writesOf(commands)) write.sent += 1;
    this.#seen = this.world.sent.length;
  }

  #writesOf(commands: readonly Uint8Array[]): Known[] {
    return commands.flatMap((command) => this.writes.get(keyOf(command) ?? "") ?? []);
  }

  /** A batch that was proposed here or forwarded, if there is one. */
  #batch(pick: number, proposed: boolean): SentBatch | undefined {
    const batches = this.world.sent.filter(({ to }) => (to === null) === proposed);
    return batches[pick % batches.length];
  }

  #undo(batch: SentBatch): void {
    if (!this.#over.has(batch)) for (const write of this.#writesOf(batch.commands)) write.undone += 1;
    this.#over.add(batch);
  }

  #take(step: Step): void {
    const { world } = this;
    switch (step.do) {
      case "submit": {
        const key = `k${this.writes.size}`;
        const command = step.repeatable ? put(key, "", withKey(key)) : put(key, "");
        this.writes.set(key, {
          repeatable: step.repeatable,
          answers: world.submit(command, step.fromPeer),
          sent: 0,
          undone: 0,
        });
        return;
      }
      case "route":
        world.leads = step.leads;
        world.leader = step.leader === null ? null : memberIdOf(step.leader);
        world.linkTakesMore = step.linkTakesMore;
        return void world.router.route();
      case "apply": {
        const batch = this.#batch(step.pick, true);
        if (batch === undefined || this.#over.has(batch)) return;
        this.#over.add(batch);
        return world.router.applied(
          batch.id,
          batch.commands.map(() => WRITTEN),
        );
      }
      case "fail": {
        const batch = this.#batch(step.pick, true);
        if (batch === undefined) return;
        if (step.failure === "unknown") this.#over.add(batch);
        else this.#undo(batch);
        return world.router.failed(batch.id, step.failure);
      }
      case "answer": {
        const batch = this.#batch(step.pick, false);
        if (batch === undefined) return;
        const answered = batch.commands.slice(0, batch.commands.length - step.later);
        const before = this.#answered.get(batch) ?? 0;
        const isRefusal = step.code === "SYNOD_ERR_NO_LEADER" || step.code === "SYNOD_ERR_BUSY";
        if (isRefusal && !this.#over.has(batch))
          for (const write of this.#writesOf(answered.slice(before))) write.undone += 1;
        this.#answered.set(batch, Math.max(before, answered.length));
        const outcome = step.code === null ? WRITTEN : new SynodError(step.code);
        return world.forwarded(
          batch.to as MemberId,
          batch.id,
          answered.map(() => outcome),
        );
      }
      case "close":
        for (const batch of world.sent) if (batch.to === memberIdOf(step.leader)) this.#over.add(batch);
        return world.router.linkClosed(memberIdOf(step.leader));
      case "wait":
        world.nowMs += step.ms;
        return world.router.expire();
    }
  }
}

describe("writes under random events", () => {
  it("are answered exactly once, never with a false refusal, and only sent twice if that is safe", async () => {
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 60, size: "max" }), (steps) => {
        const play = new Play();
        for (const step of steps) play.step(step);
        play.world.router.stop();
        expect(play.world.admission.sizes).toEqual({ held: 0, waiting: 0 });
        for (const { repeatable, answers, sent, undone } of play.writes.values()) {
          expect(answers).toHaveLength(1);
          const maybeExecuted = sent > undone;
          if (maybeExecuted) expect([WRITTEN, "SYNOD_ERR_OUTCOME_UNKNOWN"]).toContainEqual(answers[0]);
          if (!repeatable) expect(sent - undone).toBeLessThanOrEqual(1);
        }
      }),
      { numRuns: 500 },
    );
  });
});
