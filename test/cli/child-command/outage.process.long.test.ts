// The cluster goes away while `synod lock`, `elect` or `register` runs a job.
import { describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../../harness/paths.ts";
import { Program } from "../../harness/program.ts";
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

describe.each(HOLDERS)("synod $args", ({ args, what }) => {
  it("says when its lease expires if the cluster is away at the end", async () => {
    const { member, program, endJob } = await startHolder(args);
    await member.api.close();
    expect(await endJob()).toBe(7);
    expect(program.output).toMatch(new RegExp(`${what} was not released.* at the latest about 300 s .*\n$`));
  });

  it.runIf(process.platform === "linux")("exits with its job's code although no notice can be written", async () => {
    const { member, endJob } = await startHolder(args, "2> /dev/full");
    await member.api.close();
    expect(await endJob()).toBe(7);
  });
});
