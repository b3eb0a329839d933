import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Consistency, Query, QueryResult } from "../../../src/api/service.ts";
import { SynodError } from "../../../src/errors/synod-error.ts";
import { FakeService } from "../../api/fake-service.ts";
import { startApi } from "../../api/fixture.ts";
import { Program } from "../../dev-cluster/harness.ts";

const launcher = join(import.meta.dirname, "..", "..", "..", "bin", "synod.mjs");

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

function lock(url: string, ...flags: readonly string[]): Program {
  const program = new Program([
    process.execPath,
    launcher,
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

  it("does not start the command after a SIGTERM that arrives while --once-in looks for an earlier run", async () => {
    const service = new Interrupting();
    const { url } = await startApi({}, service);
    const program = lock(url, "--once-in", "60");
    service.interrupt = () => void program.child.kill("SIGTERM");
    expect({ code: await program.ended, output: program.output }).toEqual({ code: 143, output: "" });
    expect(service.state.counts.leases).toBe(0);
  });
});
