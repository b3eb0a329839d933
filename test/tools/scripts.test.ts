import { spawnSync } from "node:child_process";
import { cpSync, existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import synod from "../../package.json" with { type: "json" };
import { ROOT } from "../../tools/programs.ts";
import { findTask, TASKS } from "../../tools/scripts/table.ts";
import { Scratch } from "../harness/program.ts";
import { grep } from "../support/repository-files.ts";

const start = (...args: string[]) =>
  spawnSync(process.execPath, ["tools/scripts/main.ts", ...args], { cwd: ROOT, encoding: "utf8" });

it("package.json has at most 20 scripts, so that a newcomer can read them", () => {
  expect(Object.keys(synod.scripts).length).toBeLessThanOrEqual(20);
});

it("every file names only scripts and tasks that exist", () => {
  // Code passes the words as a list.
  const gap = String.raw`( |", \[?")`;
  const command = `npm${gap}run(${gap}-s)?(${gap}[a-z][a-z0-9:-]*){1,2}`;
  const found = grep(new RegExp(command, "g"));
  expect(found).not.toEqual([]);
  const unknown = found.filter((line) => {
    const [script = "", task] = line
      .replaceAll(new RegExp(gap, "g"), " ")
      .replace(/.*?:npm run (-s )?/, "")
      .split(" ");
    return !(script in synod.scripts) || (script in TASKS && task !== undefined && findTask(script, [task]) === null);
  });
  expect(unknown).toEqual([]);
});

it("scripts and tasks name only files that exist", () => {
  const steps = Object.values(TASKS).flatMap((tasks) => Object.values(tasks).flatMap((task) => task.steps));
  const words = [...Object.values(synod.scripts), ...steps].flatMap((step) => step.split(" "));
  expect(words.filter((word) => word.includes("/") && !existsSync(join(ROOT, word)))).toEqual([]);
});

it.each(["generate nothing", "generate limits surplus", "build --fast", "bench constructor", "check"])(
  "`%s` prints the usage and fails",
  (line) => {
    const stderr = expect.stringMatching(/^Usage:/);
    expect(start(...line.split(" "))).toMatchObject({ status: 2, stdout: "", stderr });
  },
);

it("a task gets its arguments unchanged, and decides the exit code", () => {
  const stderr = expect.stringContaining("'--two $words'");
  expect(start("release", "--two $words")).toMatchObject({ status: 1, stderr });
});

describe("before `npm install`", () => {
  const scratch = new Scratch();
  let cwd: string;
  let PATH: string;
  beforeAll(() => {
    [cwd, PATH] = [scratch.directory(), scratch.directory()];
    for (const path of ["package.json", "package-lock.json", "bin", "tools", "src/paxos-made-simple"])
      cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
    symlinkSync(process.execPath, join(PATH, "node"));
  });
  afterAll(() => scratch.clean());

  /** Starts a script as npm does, but without the time that npm takes. */
  function npmRun(line: string) {
    const [script = "", ...args] = line.split(" ");
    const command = [synod.scripts[script as keyof typeof synod.scripts], ...args].join(" ");
    return spawnSync(command, { shell: true, cwd, env: { PATH, npm_lifecycle_event: script }, encoding: "utf8" });
  }

  const needPackages = Object.keys(synod.scripts).filter((script) => !["demo", "paxos"].includes(script));

  it.each(needPackages)("`%s` says to install", (line) => {
    expect(npmRun(line)).toMatchObject({ status: 1, stderr: expect.stringContaining("`npm install") });
  });

  // The release workflow publishes without packages.
  it.each(["demo --help", "paxos", "release --publish --help"])("`%s` runs", (line) => {
    expect(npmRun(line)).toMatchObject({ status: 0 });
  });
});
