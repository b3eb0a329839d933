import { Command } from "commander";
import { refuseEtcdData, type Successor } from "../etcd/process/etcd-data.ts";
import { VERSION } from "../server/process/version.ts";
import { printable } from "../base/text/printable.ts";
import { useCredentials } from "./credentials.ts";
import { acceptEarlyEndpoint, takesEndpoint } from "./early-endpoint.ts";
import { acceptKubernetes, withCluster } from "./kubernetes-option.ts";
import { checkValues, refuseMisspelledVariables } from "./strict-values.ts";

const EXAMPLES = `
Example: start a local cluster
  synod dev

Example: in another terminal, write a key, read it back, and see which member leads
  synod kv put greeting hello
  synod kv get greeting
  synod status
`;

interface RootOptions {
  /** Aborts when the command has finished. */
  readonly finished?: AbortSignal | undefined;
  /** Throws if a command cannot run on this platform. It comes before all other checks. */
  readonly requirePlatform?: (command: Command) => void;
}

/** The command `synod` with these subcommands. It prints usage errors, and then throws them as commander errors. */
export function rootCommand(commands: readonly Command[], { finished, requirePlatform }: RootOptions = {}): Command {
  const program = new Command("synod")
    .description("a replicated key-value store: linearizable, durable, agreed by Paxos")
    .version(VERSION, "-V, --version", "print the version")
    .addHelpText("after", EXAMPLES);
  for (const command of commands) program.addCommand(command);
  program.commandsGroup("Help:");
  program.hook("preAction", (_program, command) => requirePlatform?.(command));
  program.hook("preAction", (_program, command) => refuseMisspelledVariables(command));
  program.hook("preAction", (_program, command) => {
    if (command.getOptionValue("data") !== undefined) refuseEtcdData(command.opts<Successor>());
  });
  prepare(program, "synod");
  acceptKubernetes(program, finished);
  checkValues(program);
  return program;
}

/** The subcommands that the help lists, without `help` itself. */
export function publicCommands(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return command.commands.filter((inner) => visible.includes(inner));
}

/** How a subcommand appears in its parent's help: name and arguments, such as `get <key>`. */
function subcommandTerm(command: Command): string {
  const names = command.registeredArguments.map((argument) => {
    const name = argument.variadic ? `${argument.name()}...` : argument.name();
    return argument.required ? `<${name}>` : `[${name}]`;
  });
  return [command.name(), ...names].join(" ");
}

/** How much of an unknown option is printed. It can be a whole key or certificate. */
const MAX_OPTION_CHARS = 40;

/** Appends a hint about what to do next to commander's error message. */
function explain(text: string, command: Command, path: string): string {
  return explainOption(text, command, path) ?? explainCommand(text, command) ?? showInvalidValue(text);
}

/** Escapes control characters in commander's "… is invalid" error, so that a line break in the value is visible. */
function showInvalidValue(text: string): string {
  return text.includes(" is invalid") ? `${printable(text.trimEnd())}\n` : text;
}

/** Adds a hint to commander's "unknown option" error, such as how to pass a value that begins with a dash. */
function explainOption(text: string, command: Command, path: string): string | null {
  const [, option = "", rest = ""] = /^error: unknown option '(.*)'(.*)$/s.exec(text) ?? [];
  if (option === "") return null;
  const [line = ""] = option.split("\n", 1);
  const shown = line.length > MAX_OPTION_CHARS || line !== option ? `${line.slice(0, MAX_OPTION_CHARS)}…` : option;
  return `error: unknown option '${shown}'${rest.trimEnd()}\n${optionHint(option, command, path)}`;
}

function optionHint(option: string, { options, registeredArguments }: Command, path: string): string {
  const flag = options.find(({ long }) => option.startsWith(`${long}=`));
  if (flag !== undefined) return `${flag.long} takes no value, so it cannot have "=".\n`;
  const names = registeredArguments.map((argument) => argument.name().toUpperCase());
  if (names.length === 0) return "";
  const forValue = `If it is a value, put -- before the values: ${path} [options] -- ${names.join(" ")}\n`;
  if (names.at(-1) !== "COMMAND") return forValue;
  return `If it belongs to the command, write: ${path} [options] ${names.slice(0, -1).join(" ")} -- COMMAND\n${forValue}`;
}

/** Adds a suggestion to commander's "unknown command" error, such as `synod kv get` for `synod get`. */
function explainCommand(text: string, command: Command): string | null {
  const [, name = ""] = /^error: unknown command '(.*)'\n?$/s.exec(text) ?? [];
  const paths = command.parent === null ? pathsTo(name, command) : [];
  return paths.length === 0 ? null : `${text.trimEnd()}\n(Did you mean ${paths.join(" or ")}?)\n`;
}

function pathsTo(name: string, command: Command, path = command.name()): string[] {
  return publicCommands(command).flatMap((inner) => {
    const innerPath = `${path} ${inner.name()}`;
    return inner.name() === name ? [innerPath] : pathsTo(name, inner, innerPath);
  });
}

/** Settings that commander does not pass on to subcommands added with `addCommand`. */
function prepare(command: Command, path: string): void {
  command.exitOverride();
  command.configureHelp({ subcommandTerm });
  for (const option of command.options)
    if (option.flags.endsWith("<duration>") && typeof option.defaultValue === "number")
      option.defaultValueDescription ??= `${option.defaultValue}s`;
  command.helpOption("-h, --help", "print this help");
  command.configureOutput({ outputError: (text, write) => write(explain(text, command, path)) });
  command.showHelpAfterError(`Run '${path} --help' for usage.`);
  if (command.parent === null || command.commands.some(takesEndpoint)) acceptEarlyEndpoint(command);
  // Choose the credentials in the subcommand's hook, because its parents' hooks run first and may set --endpoint.
  else if (takesEndpoint(command)) withCluster(command).hook("preAction", useCredentials);
  if (command.commands.length > 0) command.helpCommand("help [command]", "print the help of a command");
  for (const inner of command.commands) prepare(inner, `${path} ${inner.name()}`);
}
