import { afterEach, expect, it } from "vitest";
import { Program, Scratch } from "../harness/program.ts";
import { MAIN } from "../harness/paths.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { startApi } from "../server/http/fixture.ts";

const MEMBER = ["node", "--name", "a", "--data", "data", "--listen", "127.0.0.1:0"];

const scratch = new Scratch();
afterEach(() => scratch.clean());

function start(command: readonly string[]): Program {
  const program = new Program(command, {}, scratch.directory());
  scratch.onClean(async () => program.child.kill() && program.ended);
  return program;
}

async function endAfterUserSignals(program: Program): Promise<unknown> {
  for (const signal of ["SIGUSR1", "SIGUSR2", "SIGTERM"] as const) program.child.kill(signal);
  const code = await program.ended;
  expect(program.output).not.toMatch(/debugger|inspector/i);
  return code;
}

// All commands begin in main.ts, which takes both signals before it knows the command.
it.each([
  { what: "a member", command: [process.execPath, MAIN, ...MEMBER], ready: /listening/ },
  { what: "synod dev", command: [process.execPath, MAIN, "dev", "--port=0", "--nodes=1"], ready: /Ctrl-C stops/ },
])("$what ignores SIGUSR1 and SIGUSR2", async ({ command, ready }) => {
  const program = start(command);
  await program.says(ready);
  expect(await endAfterUserSignals(program)).toBe(0);
});

it("synod lock ignores SIGUSR1 and SIGUSR2 while it waits", async () => {
  const { url, service } = await startApi();
  service.refuse = () => new SynodError("SYNOD_ERR_BUSY");
  const program = start([process.execPath, MAIN, "lock", "--endpoint", url, "job", "--", "true"]);
  await expect.poll(() => service.requests).toBeGreaterThan(0);
  expect(await endAfterUserSignals(program)).toBe(143);
});
