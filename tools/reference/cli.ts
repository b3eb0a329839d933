import type { Command, Option } from "commander";
import { buildProgram } from "../../src/cli/program.ts";
import { bullets, code, page, prose, sentence } from "./markdown.ts";

const INTRODUCTION = `\`synod COMMAND --help\` prints the same text. [The guide](../how-to/command-line.md) has examples.`;
/** An option that this many commands have is described only once. */
const SHARED_FROM = 6;

const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

export const commandsBelow = (command: Command): Command[] =>
  command.commands.flatMap((inner) => [inner, ...commandsBelow(inner)]);

const optionsOf = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);

const optionLine = (command: Command, option: Option): string =>
  `${code(option.flags)}${option.mandatory ? " (required)" : ""}: ${prose(command.createHelp().optionDescription(option))}`;

export function cliReference(): Promise<string> {
  const program = buildProgram();
  const commands = commandsBelow(program);
  const lines = commands.flatMap((command) => optionsOf(command).map((option) => optionLine(command, option)));
  const shared = new Set(lines.filter((line) => lines.filter((other) => other === line).length >= SHARED_FROM));
  const contents = [...Map.groupBy(program.commands, (command) => command.helpGroup())].map(
    ([title, group]) =>
      `**${title}** ${group.map((each) => `[${code(each.name())}](#synod-${each.name()})`).join(", ")}`,
  );
  return page("Commands", "the commands in src/cli", [
    INTRODUCTION,
    bullets(contents),
    "## Options before the command",
    bullets(optionsOf(program).map((option) => optionLine(program, option))),
    "## Shared options",
    bullets([...shared]),
    ...commands.flatMap((command) => sectionOf(command, shared)),
  ]);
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
