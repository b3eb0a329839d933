import { afterEach, expect, it } from "vitest";
import { findOldNode, Program, Scratch } from "./dev/harness.ts";
import { LAUNCHER, MAIN } from "../support/paths.ts";

const NOBODY = ["--endpoint", "127.0.0.1:1"];
const MEMBER = ["node", "--name", "a", "--data", "data", "--listen", "127.0.0.1:0"];

const scratch = new Scratch();
afterEach(() => scratch.clean());

// All commands begin in main.ts, which takes both signals before it knows the command.
it.each([
  { what: "a member", command: [process.execPath, MAIN, ...MEMBER], ready: /listening/, code: 0 },
  {
    what: "a member behind the launcher",
    command: [findOldNode() ?? process.execPath, LAUNCHER, ...MEMBER],
    ready: /listening/,
    code: 0,
  },
  { what: "synod dev", command: [process.execPath, LAUNCHER, "dev", "--nodes", "1"], ready: /Ctrl-C stops/, code: 0 },
  {
    what: "synod lock, while it waits,",
    command: [process.execPath, MAIN, "lock", ...NOBODY, "job", "--", "true"],
    ready: /still trying/,
    code: 143,
  },
])("$what ignores SIGUSR1 and SIGUSR2", async ({ command, ready, code }) => {
  const program = new Program(command, {}, scratch.folder());
  scratch.onClean(async () => program.child.kill() && program.ended);
  await program.says(ready);
  for (const signal of ["SIGUSR1", "SIGUSR2", "SIGTERM"] as const) program.child.kill(signal);
  expect(await program.ended).toBe(code);
  expect(program.output).not.toMatch(/debugger|inspector/i);
});
