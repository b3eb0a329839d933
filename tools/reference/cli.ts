import type { Command, Option } from "commander";
import { VARIABLES } from "../../src/cli/strict-values.ts";
import { publicCommands } from "../../src/cli/root-command.ts";
import { loadProgram } from "../../src/cli/program.ts";
import { bullets, code, page, prose, sentence } from "./markdown.ts";

const INTRODUCTION = `\`synod COMMAND --help\` prints the same text. [The guide](../how-to/command-line.md) has examples.`;
const CONVENTIONS = [
  "A `<duration>` is a number of seconds, or has a unit: `10`, `500ms`, `90s`, `5m`, `12h` or `30d`.",
  "A `<time>` has a zone: `2026-01-31T12:00:00Z`, or `2026-01-31 21:00 +09:00`.",
  "A text file is UTF-8, or UTF-16 with a byte order mark. Its lines can end as on Windows.",
  "An option with a unit in its name, such as `--heartbeat-ms`, takes a whole number.",
  "`--endpoint` and `--kubernetes` can come before or after the command.",
  "`--yes` skips a question. `--force` skips a safety check.",
  "Results go to standard output. Errors and progress go to standard error.",
];
/** An option that this many commands have is described only once. */
const SHARED_FROM = 6;

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

export const commandsBelow = (command: Command): Command[] =>
  command.commands.flatMap((inner) => [inner, ...commandsBelow(inner)]);

const publicBelow = (command: Command): Command[] =>
  publicCommands(command).flatMap((inner) => [inner, ...publicBelow(inner)]);

const optionsOf = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);

const optionLine = (command: Command, option: Option): string =>
  `${code(option.flags)}${option.mandatory ? " (required)" : ""}: ${prose(command.createHelp().optionDescription(option))}`;

export async function cliReference(): Promise<string> {
  const program = (await loadProgram())();
  const commands = publicBelow(program);
  const lines = commands.flatMap((command) => optionsOf(command).map((option) => optionLine(command, option)));
  const shared = new Set(lines.filter((line) => lines.filter((other) => other === line).length >= SHARED_FROM));
  const contents = [...Map.groupBy(publicCommands(program), (command) => command.helpGroup())].map(
    ([title, group]) => `**${title}** ${group.map(linkTo).join(", ")}`,
  );
  return page("Commands", "the commands in src/cli", [
    INTRODUCTION,
    bullets(contents),
    "## Conventions",
    bullets(CONVENTIONS),
    "## Environment variables",
    "An option wins over its variable. Some commands, such as `synod status`, take the cluster key only from its variable. `synod etcd`, `synod import` and buckets also use the variables of etcd and AWS.",
    bullets(VARIABLES.map((name) => variableLine(name, commands))),
    "## Exit codes",
    "0 means success, 2 wrong usage, and 1 any other failure. These commands have more codes:",
    publicCommands(program)
      .filter((command) => notesOf(command).includes("Exit codes:"))
      .map(linkTo)
      .join(", "),
    "## Options before the command",
    bullets(optionsOf(program).map((option) => optionLine(program, option))),
    "## Shared options",
    bullets([...shared]),
    ...commands.flatMap((command) => sectionOf(command, shared)),
  ]);
}

const linkTo = (command: Command): string => `[${code(command.name())}](#synod-${command.name()})`;

function variableLine(name: string, commands: readonly Command[]): string {
  const optionIn = (command: Command) =>
    optionsOf(command).find((option) => optionLine(command, option).includes(`env: ${name}`));
  const users = commands.filter(optionIn);
  if (users[0] === undefined) throw new Error(`The help of no option names ${name}.`);
  const groups = new Set(users.map((command) => pathOf(command).split(" ", 2).join(" ")));
  const member = groups.has("synod node") ? "`synod node` and " : "";
  const where = groups.size === 1 ? code([...groups].join()) : `${member}all commands that connect to a cluster`;
  return `${code(name)}: ${code(`${optionIn(users[0])?.long}`)}, for ${where}`;
}

function sectionOf(command: Command, shared: ReadonlySet<string>): string[] {
  const help = command.createHelp();
  const path = pathOf(command);
  const { own = [], others = [] } = Object.groupBy(optionsOf(command), (option) =>
    shared.has(optionLine(command, option)) ? "others" : "own",
  );
  const described = command.registeredArguments.filter((argument) => help.argumentDescription(argument) !== "");
  const notes = notesOf(command)
    .replace(notesOf(command.parent as Command), "")
    .trim();
  return [
    `${"#".repeat(path.split(" ").length)} ${code(path)}`,
    sentence(prose(command.description())),
    command.commands.length > 0 ? "" : block(`${path} ${command.usage()}`),
    bullets([
      ...described.map((argument) => `${code(argument.name())}: ${prose(help.argumentDescription(argument))}`),
      ...own.map((option) => optionLine(command, option)),
      others.length === 0
        ? ""
        : `[Shared options](#shared-options): ${others.map(({ long }) => code(`${long}`)).join(", ")}`,
    ]),
    notes === "" ? "" : block(notes),
  ];
}

const block = (text: string): string => `\`\`\`text\n${text}\n\`\`\``;

/** The examples and exit codes after the help. commander reveals them only when it prints. */
function notesOf(command: Command): string {
  let printed = "";
  command.configureOutput({ writeOut: (text) => (printed += text) }).outputHelp();
  return printed.replace(command.helpInformation(), "").trim();
}
