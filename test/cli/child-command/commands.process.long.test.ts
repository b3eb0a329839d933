import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { buildProgram } from "../build-program.ts";
import { startApi } from "../../server/http/fixture.ts";
import { Program } from "../../harness/program.ts";
import { MAIN } from "../../harness/paths.ts";

const LOCK_VARIABLES = ["SYNOD_ENDPOINT", "SYNOD_FENCING_TOKEN", "SYNOD_LOCK_KEY"];

/** The commands of synod that run another command, and the variables that docs/how-to/coordination.md says they add. */
const RUNNERS = [
  { name: "lock", args: ["job"], adds: LOCK_VARIABLES },
  { name: "elect", args: ["job"], adds: LOCK_VARIABLES },
  { name: "register", args: ["job", "here"], adds: ["SYNOD_ENDPOINT"] },
];

/** A shell would drop or change most of these, and synod ignores some of them itself. */
const VARIABLES = [
  "spring.profiles.active=prod",
  "with-dash=a=b\nc",
  "BASH_FUNC_greet%%=() { echo hello; }",
  "IFS=:",
  "OPTIND=7",
  "PWD=/elsewhere",
  "go=on",
  "city=Köln",
  "SYNOD_CREDENTIALS=",
  "http_proxy=http://127.0.0.1:1",
  "1=one",
  "PATH=/usr/bin:/bin",
];

it("the table has every command of synod that runs another command", () => {
  const runners = buildProgram().commands.filter(({ registeredArguments }) =>
    registeredArguments.some((argument) => argument.variadic && argument.name() === "command"),
  );
  // `watch` holds nothing and outlasts its command, so watch-and-run.test.ts has its own tests.
  expect(runners.map((command) => command.name())).toEqual(["watch", ...RUNNERS.map(({ name }) => name)]);
});

it.each(RUNNERS)("synod $name passes on its environment unchanged", async ({ name, args, adds }) => {
  const { url } = await startApi();
  const command = [process.execPath, MAIN, name, "--endpoint", url, ...args, "--", "env", "-0"];
  const { stdout } = await promisify(execFile)("env", ["-i", ...VARIABLES, ...command]);
  const arrived = stdout.split("\0").slice(0, -1);
  expect(arrived).toEqual(expect.arrayContaining(VARIABLES));
  // macOS itself sets this variable in every Node.js process.
  const added = arrived.filter(
    (variable) => !VARIABLES.includes(variable) && !variable.startsWith("__CF_USER_TEXT_ENCODING="),
  );
  expect(added.map((variable) => variable.split("=")[0]).sort()).toEqual(adds);
});

it.each(RUNNERS)("synod $name passes on signals, and opens no debugger", async ({ name, args }) => {
  const { url } = await startApi();
  // The `sleep` would die of these signals, so they must reach only the command itself.
  const script = `sleep 600 & trap 'echo one' USR1; trap 'echo two' USR2; trap 'exit 7' QUIT
      echo ready; while kill -0 $!; do wait; done`;
  const command = [process.execPath, MAIN, name, "--endpoint", url, ...args, "--", "sh", "-c", script];
  const program = new Program(command);
  onTestFinished(() => void program.child.kill());
  await program.says(/ready/);
  program.child.kill("SIGUSR1");
  await program.says(/one|Debugger|inspector/);
  program.child.kill("SIGUSR2");
  await program.says(/two/);
  program.child.kill("SIGQUIT");
  expect(await program.ended).toBe(7);
  expect(program.output).toMatch(/ready\n(.*leads.*\n)?one\ntwo\n.*ends the rest of its job: sleep \(\d+\)\.\n$/);
});
