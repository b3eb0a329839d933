import { readFileSync } from "node:fs";
import type { Command } from "commander";
import { expect, it, onTestFinished, vi } from "vitest";
import { buildProgram } from "./build-program.ts";
import { publicCommands } from "../../src/cli/root-command.ts";
import { commandsBelow } from "../../tools/reference/cli.ts";

const program = buildProgram();
const leaves = commandsBelow(program).filter(({ commands }) => commands.length === 0);
const options = leaves.flatMap((command) => command.options);
const pathOf = (command: Command): string[] => (command.parent ? [...pathOf(command.parent), command.name()] : []);
const has = (command: Command, flag: string): boolean => command.options.some(({ long }) => long === flag);

it("a flag has the same short form and the same kind of value in every command", () => {
  const forms = new Map(options.filter(({ hidden }) => !hidden).map(({ flags, long }) => [flags, long]));
  const differing = [...Map.groupBy(forms.keys(), (flags) => forms.get(flags)).values()].filter(
    ({ length }) => length > 1,
  );
  // This word means the same everywhere, and each command says what it refers to.
  expect(differing).toEqual([["--from <revision>", "--from <member>"]]);
});

it("a bare duration means seconds, unless the flag's name has a unit", () => {
  for (const { flags, long, parseArg } of options) {
    const [, unit] = /<(ms|seconds|minutes|MiB|bytes)>/.exec(flags) ?? [];
    if (unit !== undefined) expect(long).toMatch(new RegExp(`-${unit}$`, "i"));
    if (!flags.endsWith("<duration>")) continue;
    const parse = (text: string): unknown => parseArg?.(text, undefined);
    // A wrong guess at the unit would delete backups.
    if (long === "--retention") expect(() => parse("120")).toThrow("with a unit");
    else expect(["120", "2m", "120000ms"].map(parse), flags).toEqual([120, 120, 120]);
  }
});

it("every command with --endpoint takes --kubernetes in its place, before or after its name", async () => {
  const connecting = leaves.filter((command) => has(command, "--endpoint"));
  for (const flag of ["--credentials", "--kubernetes", "--namespace", "--context", "--service-account"])
    expect(connecting.filter((command) => !has(command, flag)).map(pathOf), flag).toEqual([]);
  const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  for (const line of ["--kubernetes a lease list --endpoint h:1", "--endpoint h:1 lease list --kubernetes a"])
    await expect(buildProgram().parseAsync(line.split(" "), { from: "user" })).rejects.toThrow("not both");
});

it("every list that comes from a cluster is also available as JSON", () => {
  const lists = leaves.filter((command) => command.name() === "list" && has(command, "--endpoint"));
  expect(lists.filter((command) => !has(command, "--json")).map(pathOf)).toEqual([]);
});

it("the help, the completion and the reference leave out what only synod itself calls", async () => {
  const hidden = leaves.filter((command) => !publicCommands(command.parent as Command).includes(command));
  const commands = hidden.map((command) => pathOf(command).join(" "));
  expect(commands).toEqual(["backup job"]);

  const stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => stdout.mockRestore());
  await buildProgram().parseAsync(["completion", "bash"], { from: "user" });
  const help = [program, ...commandsBelow(program)].filter((command) => !hidden.includes(command));
  const internal = [...commands, "--peers-file", "--wait-for-directory", "--stop-with-parent"];
  for (const text of [
    help.map((command) => command.helpInformation()).join(),
    stdout.mock.calls.join(),
    readFileSync("docs/reference/cli.md", "utf8"),
  ]) {
    expect(text).toContain("transfer-leadership");
    expect(internal.filter((name) => text.includes(name))).toEqual([]);
  }
});
