import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import { encodePeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import { ForwardedWrites } from "../../../../src/engine/member/writes/forwarded-writes.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import type { Result } from "../../../../src/store/results.ts";
import { DEFAULT_LIMITS } from "../../../../src/engine/transport/limits.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { Machine, put } from "../../../store/helpers.ts";
import { plain } from "../outcome.ts";
import type { WriteDone, WriteSource } from "../../../../src/engine/member/writes/write.ts";
import { fake } from "../fake.ts";

const MIB = 1024 * 1024;

/** A leader whose link to its follower sends nothing. The test provides the outcomes by the byte of each command. */
class Leader {
  /** Each message as its batch id, followed by pairs of index and outcome. */
  readonly messages: unknown[][] = [];
  readonly sizes: number[] = [];
  readonly submitted = new Map<number, { done: WriteDone; source: WriteSource }>();
  queuedBytes = 0;
  readonly writes = new ForwardedWrites(
    fake(() => ({
      machine: STORE,
      peers: {
        queuedBytes: () => this.queuedBytes,
        send: (_, message) => {
          if (message.type !== "forwarded") throw new Error(`unexpected ${message.type}`);
          this.messages.push([message.id, ...message.answers.map(({ index, outcome }) => [index, plain(outcome)])]);
          this.sizes.push(encodePeerMessage(message, STORE.results).length);
          this.queuedBytes += this.sizes.at(-1) as number;
          return true;
        },
      },
    })),
    fake(() => ({
      enqueue: (command, done, source) =>
        void this.submitted.set(command[0] as number, { done, source: source as WriteSource }),
    })),
  );

  take(id: number, commands: readonly number[]): void {
    this.writes.take(
      memberIdOf(2),
      id,
      commands.map((command) => Uint8Array.of(command)),
    );
  }

  finish(command: number, outcome: Result | SynodError = written(command)): void {
    this.submitted.get(command)?.done(outcome);
  }
}

const written = (revision: number): Result => ({ type: "written", revision });

function largeResult(): Result {
  const machine = new Machine();
  machine.apply(put("large", "x".repeat(MIB)));
  return machine.run({ then: [{ get: "large" }] });
}

describe("a batch of forwarded writes", () => {
  it("is answered in one message if all outcomes come in one turn", async () => {
    const commands = [0, 1, 2, 3, 4, 5];
    await fc.assert(
      fc.property(fc.shuffledSubarray(commands, { minLength: commands.length }), (order) => {
        const leader = new Leader();
        leader.take(7, commands);
        for (const command of order) leader.finish(command);
        leader.writes.flush();
        expect(leader.messages).toEqual([[7, ...commands.map((command) => [command, written(command)])]]);
      }),
    );
  });

  it("does not hold an outcome back for a slow write of the same batch", () => {
    const leader = new Leader();
    leader.take(7, [1, 2]);
    leader.finish(2);
    leader.writes.flush();
    leader.writes.flush();
    leader.finish(1, new SynodError("SYNOD_ERR_NO_LEADER"));
    expect(leader.messages).toEqual([
      [7, [1, written(2)]],
      [7, [0, "SYNOD_ERR_NO_LEADER"]],
    ]);
  });

  it("does not wait for another batch", () => {
    const leader = new Leader();
    leader.take(7, [1, 2]);
    leader.take(8, [3]);
    leader.finish(3);
    leader.finish(1);
    expect(leader.messages).toEqual([[8, [0, written(3)]]]);
  });

  it("never overflows a message or the link, and answers every write, however large the answers are", () => {
    const leader = new Leader();
    const commands = Array.from({ length: 200 }, (_, index) => index);
    leader.take(7, commands);
    const result = largeResult();
    for (const command of commands) leader.finish(command, result);
    expect(Math.max(...leader.sizes)).toBeLessThan(2 * MIB);
    expect(leader.queuedBytes).toBeLessThan(DEFAULT_LIMITS.queueBytes - DEFAULT_LIMITS.urgentReserveBytes);
    const answers = leader.messages.flatMap((message) => message.slice(1) as [number, unknown][]);
    expect(answers.map(([index]) => index)).toEqual(commands);
    expect(answers.at(-1)?.[1]).toBe("SYNOD_ERR_OUTCOME_UNKNOWN");
  });

  it("says when its follower is still receiving earlier answers", () => {
    const leader = new Leader();
    leader.take(7, [1]);
    const { source } = leader.submitted.get(1) as { source: WriteSource };
    expect(source.isCongested()).toBe(false);
    leader.queuedBytes = 4 * MIB;
    expect(source.isCongested()).toBe(true);
  });
});
