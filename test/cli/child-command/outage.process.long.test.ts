// The cluster, or the reader of standard error, goes away while `synod lock`, `elect` or `register` runs a job.
import { execFileSync } from "node:child_process";
import { closeSync, constants, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { SynodClient } from "../../../src/index.ts";
import { describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../../harness/paths.ts";
import { Program, Scratch } from "../../harness/program.ts";
import { startApi } from "../../server/http/fixture.ts";

const HOLDERS = [
  { args: "lock job", what: "the lock job" },
  { args: "elect job", what: "the lock job" },
  { args: "register job here", what: "the key job" },
];

/** Starts a holder whose job exits with 7 once its input closes. Resolves when the job runs and the key is written. */
async function startHolder(args: string, redirection = "") {
  const member = await startApi();
  const line = `exec "$0" "$1" ${args} --ttl 300 -- sh -c 'echo runs; cat; exit 7' ${redirection}`;
  const program = new Program(["sh", "-c", line, process.execPath, MAIN], { SYNOD_ENDPOINT: member.url });
  onTestFinished(() => void program.child.kill("SIGKILL"));
  await program.says(/runs/);
  await expect.poll(() => member.service.state.counts.keys).toBe(1);
  const endJob = (): Program["ended"] => {
    program.child.stdin?.end();
    return program.ended;
  };
  return { member, program, endJob };
}

/** A named pipe whose reader never reads. */
function unreadPipe(): { path: string; fill(): void } {
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const path = join(scratch.directory(), "pipe");
  execFileSync("mkfifo", [path]);
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(pipe));
  const writeAll = (): never => {
    for (;;) writeSync(pipe, "x");
  };
  return { path, fill: () => expect(writeAll).toThrow("EAGAIN") };
}

describe.each(HOLDERS)("synod $args", ({ args, what }) => {
  it("says when its lease expires if the cluster is away at the end", async () => {
    const { member, program, endJob } = await startHolder(args);
    await member.api.close();
    expect(await endJob()).toBe(7);
    expect(program.output).toMatch(new RegExp(`${what} was not released.* at the latest about 300 s .*\n$`));
  });

  it("does not say so if somebody else has revoked its lease", async () => {
    const { member, program, endJob } = await startHolder(args);
    member.service.write = (_command, done) => done(new SynodError("SYNOD_ERR_NO_SUCH_LEASE"));
    await endJob();
    expect(program.output).not.toContain("not released");
  });

  it("acts on the loss of its key although its standard error is a full pipe", async () => {
    const pipe = unreadPipe();
    const { member } = await startHolder(args, `2> ${pipe.path}`);
    pipe.fill();
    await using client = new SynodClient({ endpoints: [member.url] });
    await client.delete({ prefix: "job" }, { ownKeys: true });
    // `synod lock` gives up its lease. The others write their key again.
    const { state } = member.service;
    await expect.poll(() => (args === "lock job" ? 1 - state.counts.leases : state.counts.keys)).toBe(1);
  });

  it.runIf(process.platform === "linux")("exits with its job's code although no notice can be written", async () => {
    const { member, endJob } = await startHolder(args, "2> /dev/full");
    await member.api.close();
    expect(await endJob()).toBe(7);
  });
});
