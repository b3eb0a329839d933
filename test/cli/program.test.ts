import { expect, it } from "vitest";
import { COMMANDS } from "../../src/cli/command-table.ts";
import { chooseCommand } from "../../src/cli/program.ts";
import { buildProgram } from "./build-program.ts";

const ALL = COMMANDS.map(({ name }) => name);

it.each([
  ["status", ["status"], undefined],
  ["kv get lock", ["kv"], "get"],
  ["--endpoint lock -nnode --context=dev kv --endpoint revert put a b", ["kv"], "put"],
  ["-- backup job", ["backup"], "job"],
  ["lock job -- node --version", ["lock"], undefined],
  ["kv --help get", ["kv"], undefined],
  ["kv --endpoint", ["kv"], undefined],
  ["--version node", [], undefined],
  ["--context a -V", [], undefined],
  ["--endpoint", [], undefined],
  ["--help node", ALL, undefined],
  ["help node", ALL, undefined],
  ["constructor", ALL, undefined],
  ["completion bash", ALL, undefined],
])("`synod %s` loads only what it needs", (line, names, subcommand) => {
  const choice = chooseCommand(line.split(" "));
  expect([choice.rows.map(({ name }) => name), choice.subcommand]).toEqual([names, subcommand]);
});

it("only a lone --version of etcd is answered without the command's code", () => {
  const lines = ["etcd --version", "etcd --name --version", "etcd", "node --version"];
  expect(lines.filter((line) => chooseCommand(line.split(" ")).answer)).toEqual(["etcd --version"]);
});

it("each name in the table is that of a command", () => {
  const { commands } = buildProgram();
  expect(commands.map((command) => command.name())).toEqual(ALL);
  for (const [at, { subcommands = {} }] of COMMANDS.entries())
    expect(commands[at]?.commands.map((inner) => inner.name())).toEqual(
      expect.arrayContaining(Object.keys(subcommands)),
    );
});
