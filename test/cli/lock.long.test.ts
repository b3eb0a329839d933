import { describe, expect, it, onTestFinished } from "vitest";
import type { Consistency, Query, QueryResult, WriteOutcome } from "../../src/api/service.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeOwner } from "../../src/store/owners/owner.ts";
import { start } from "../client/start.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { startApi } from "../server/http/fixture.ts";
import { Program } from "../harness/program.ts";
import { MAIN } from "../harness/paths.ts";

/** Refuses the first read and calls `interrupt`. The client handles any signal before it retries. */
class Interrupting extends FakeService {
  interrupt: (() => void) | null = null;

  override read(query: Query, consistency: Consistency, done: (outcome: QueryResult | SynodError) => void): void {
    if (this.interrupt === null) return super.read(query, consistency, done);
    this.interrupt();
    this.interrupt = null;
    done(new SynodError("SYNOD_ERR_BUSY"));
  }
}

/** Writes as a principal whose rule has `maxBytes`, and allows one lease. */
class Limited extends FakeService {
  maxBytes = 1;

  override write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    const quotas = [{ prefix: Buffer.from("job."), maxBytes: this.maxBytes }];
    const owner = encodeOwner({ name: "cron", confined: true, maxLeases: 1, quotas });
    super.write(Buffer.concat([owner, command]), done);
  }
}

/** Refuses the first record of a success, as if the lock had just been lost. */
class Fencing extends FakeService {
  hasRefused = false;

  override write(command: Uint8Array, done: (outcome: WriteOutcome) => void): void {
    if (this.hasRefused || !Buffer.from(command).includes("success")) return super.write(command, done);
    this.hasRefused = true;
    done(new SynodError("SYNOD_ERR_LOCK_LOST"));
  }
}

function lock(url: string, ...flags: readonly string[]): Program {
  const program = new Program([
    process.execPath,
    MAIN,
    "lock",
    "--endpoint",
    url,
    ...flags,
    "job",
    "--",
    "echo",
    "ran",
  ]);
  onTestFinished(() => void program.child.kill());
  return program;
}

describe("synod lock", () => {
  it("accepts durations with a fraction of a second", async () => {
    const { url } = await startApi();
    // 1000 * 16.1 is 16100.000000000002.
    const program = lock(url, "--ttl", "16.1", "--wait", "16.1", "--once-in", "16.1");
    expect({ code: await program.ended, output: program.output }).toEqual({ code: 0, output: "ran\n" });
  });

  it("does not start the command if --once-in would have no room to record its success", async () => {
    const service = new Limited();
    const { url } = await startApi({}, service);
    const refused = lock(url, "--once-in", "60");
    expect([await refused.ended, refused.output]).toEqual([125, expect.stringMatching(/^SYNOD_ERR_QUOTA: /)]);
    expect(service.state.counts.leases).toBe(0);
    service.maxBytes = 1_000;
    for (const output of [/^ran\n$/, /already succeeded/]) {
      const program = lock(url, "--once-in", "60");
      expect([await program.ended, program.output]).toEqual([0, expect.stringMatching(output)]);
    }
  });

  it("records a success although the lock is lost right after it", async () => {
    const service = new Fencing();
    const { url } = await startApi({}, service);
    for (const output of [/^ran\n$/, /already succeeded/]) {
      const program = lock(url, "--once-in", "60");
      expect([await program.ended, program.output, service.hasRefused]).toEqual([
        0,
        expect.stringMatching(output),
        true,
      ]);
    }
  });

  it("shares the record of a job with oncePerTick, and takes over after a failure", async () => {
    const { url, client } = await start();
    const tick = (job = () => {}, at = new Date()) => client.oncePerTick("job", job, { everyMs: 3_600_000, at });
    const printed = async (): Promise<string> => {
      const program = lock(url, "--once-in", "3600");
      expect(await program.ended).toBe(0);
      return program.output;
    };
    await expect(tick(() => expect.fail("a bug"), new Date(0))).rejects.toThrow("a bug");
    expect([await printed(), await tick()]).toEqual(["ran\n", false]);
    await client.delete("job.last-tick~synod");
    expect([await tick(), await printed()]).toEqual([true, expect.stringContaining(`[${process.pid}] at`)]);
    await client
      .json<object>()
      .put(
        "job.last-tick~synod",
        { at: 0, attempt: 1, outcome: "success", savedAt: Date.now() - 3_600_000, begun: [[0, 0]] },
        { ownKeys: true },
      );
    expect(await printed()).toBe("ran\n");
  });

  it.for([
    ["a year", 365 * 86_400_000, "1", 125, /lies in the future.*job\.last-tick~synod/],
    ["an hour", 3_600_000, "86400", 125, /lies in the future/],
    ["a minute", 60_000, "3600", 0, /^synod: nothing to do/],
  ] as const)("says why it runs nothing after a success whose clock was %s ahead", async (row) => {
    const [, aheadMs, period, code, output] = row;
    const { url, client } = await start();
    const at = Date.now() + aheadMs;
    const record = { at, attempt: 1, outcome: "success", savedAt: at, by: "other[1]", begun: [[at, at]] };
    await client.put("job.last-tick~synod", JSON.stringify(record), { ownKeys: true });
    const program = lock(url, "--once-in", period);
    expect([await program.ended, program.output]).toEqual([code, expect.stringMatching(output)]);
  });

  it("does not start the command after a SIGTERM that arrives while --once-in looks for an earlier run", async () => {
    const service = new Interrupting();
    const { url } = await startApi({}, service);
    const program = lock(url, "--once-in", "60");
    service.interrupt = () => void program.child.kill("SIGTERM");
    expect({ code: await program.ended, output: program.output }).toEqual({ code: 143, output: "" });
    expect(service.state.counts.leases).toBe(0);
  });
});
