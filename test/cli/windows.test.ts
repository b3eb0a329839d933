// The Test workflow also runs this file on Windows. Other systems imitate it by changing `process.platform`.
import { spawnSync } from "node:child_process";
import { expect, it, onTestFinished, vi } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { buildProgram } from "./build-program.ts";
import { commandsBelow } from "../../tools/reference/cli.ts";
import { MAIN, ROOT } from "../harness/paths.ts";

const within = (parent: string, names: string): string[] => names.split(" ").map((name) => `${parent} ${name}`);

const ALLOWED = [
  ...["watch", "locks", "elect", "register", "compact", "usage", "status", "check", "completion", "view", "fork clear"],
  ...within("kv", "get put del list txn export import diff apply history revert"),
  ...within("secure", "init add-token renew"),
  ...within("lease", "grant renew revoke list"),
  ...within("member", "list add promote remove replace move reset transfer-leadership"),
  ...within("backup", "save forget list choose check"),
  ...["chaos", "recover", "backup restore"].flatMap((name) => [`${name} --kubernetes a`, `--kubernetes a ${name}`]),
];
const REFUSED = [
  ...["node", "etcd", "import", "recover", "chaos", "controller", "fork export"],
  ...["lock a -- job", "elect a -- job", "register a b -- job"],
  ...within("dev", "up list add remove stop kill pause resume start"),
  ...within("backup", "run restore job"),
];

/** Runs only the hooks of the root command. Required arguments and options may be left out. */
async function parse(line: string): Promise<unknown> {
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  onTestFinished(() => platform.mockRestore());
  const program = buildProgram().hook("preAction", () => Promise.reject(new Error("allowed")));
  for (const command of program.commands.flatMap((inner) => [inner, ...inner.commands])) {
    for (const option of command.options) option.makeOptionMandatory(false);
    for (const argument of command.registeredArguments) argument.argOptional();
  }
  return program.parseAsync(line.split(" "), { from: "user" });
}

function node(...args: string[]): { status: number | null; stderr: string } {
  const windows = "data:text/javascript,Object.defineProperty(process, 'platform', { value: 'win32' })";
  return spawnSync(process.execPath, ["--import", windows, ...args], { cwd: ROOT, encoding: "utf8" });
}
const ADVICE = { status: 1, stderr: expect.stringMatching(/on Windows itself.* WSL 2/) };

it("every command is either allowed or refused on Windows", () => {
  const paths = commandsBelow(buildProgram())
    .filter(({ commands }) => commands.length === 0)
    .map((command) => `${command.parent?.name()} ${command.name()} `.replace("synod ", ""));
  expect(paths.filter((path) => ![...ALLOWED, ...REFUSED].some((line) => `${line} `.startsWith(path)))).toEqual([]);
});

it.each(ALLOWED)("`synod %s` is allowed", (line) => expect(parse(line)).rejects.toThrow(/^allowed$/));

it.each(REFUSED)("`synod %s` points to WSL 2", (line) => expect(parse(line)).rejects.toThrow("WSL 2"));

it("the programs in `bin` print the advice and fail", () => {
  expect(node(MAIN, "lock", "a", "--", "job")).toMatchObject(ADVICE);
  expect(node("bin/etcd.mjs")).toMatchObject(ADVICE);
});

it("every entry point of the package loads, and each function that starts a member points to WSL 2", () => {
  const entries = Object.keys(synod.exports).map((path) => path.replace(".", "synod"));
  const program = `
    for (const entry of ${JSON.stringify(entries)})
      for (const [name, start] of Object.entries(require(entry)))
        if (name.startsWith("start")) start({}).catch(({ message }) => console.error(name, message));`;
  const { status, stderr } = node("--input-type=commonjs", "-e", program);
  expect(status, stderr).toBe(0);
  expect(
    stderr
      .trim()
      .replaceAll(/ .*WSL 2.*/g, "")
      .split("\n")
      .toSorted(),
  ).toEqual(["startCluster", "startMember", "startReplica"]);
});

const PORTABLE_SCRIPTS = new Set(["prepare", "build", "typecheck", "lint", "format", "paxos", "sim", "example"]);

it.each(Object.entries(synod.scripts).filter(([name]) => !PORTABLE_SCRIPTS.has(name)))(
  "the script %s points to WSL 2",
  (_name, script) => {
    expect(script).toMatch(/^node (bin\/synod|(--import \.\/)?tools\/preflight)\.mjs /);
    expect(node(...script.split(" ").slice(1))).toMatchObject(ADVICE);
  },
);
