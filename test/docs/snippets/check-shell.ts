import { execFileSync } from "node:child_process";
import { Command, CommanderError } from "commander";
import { commandsBelow } from "../../../tools/reference/cli.ts";
import { readFlags } from "../../../src/etcd/command/flags.ts";
import { buildProgram } from "../../cli/build-program.ts";
import { checkData } from "./check-data.ts";

/** A comment, a word with its quoted parts, or a character that ends a command. */
const TOKEN = /#.*|\d>|((?:'[^']*'|"(?:\\.|[^"\\])*"|[^\s'"|&;()<>])+)|[\n|&;()<>]/g;
/** The words before `synod` where it is the program, and not the name of a release or a resource. */
const LAUNCHER = /^(\w+=\S* ?)*$|(^| )(npx --no-install|--|do|then|sudo( -u \S+)?|compose exec \S+)$/;
/** A value that the reader or the shell fills in. */
const PLACEHOLDER = /[$…]|\b[A-Z]{2,}|^[A-Z]$/;

/** Throws if bash, synod or the CRD would refuse a command of the script. Runs none of them. */
export function checkShell(script: string): void {
  execFileSync("bash", ["-n", "-c", script], { stdio: "pipe" });
  for (const words of commandsOf(script)) {
    words.forEach((word, at) => {
      if (word === "synod" && LAUNCHER.test(words.slice(0, at).join(" "))) checkSynod(words.slice(at));
    });
    const line = words.join(" ");
    if (/^kubectl .*patch synod .* -p \{/.test(line)) checkData(JSON.parse(words[words.indexOf("-p") + 1] ?? ""));
  }
}

function commandsOf(script: string): string[][] {
  const commands: string[][] = [[]];
  for (const [, word] of script.replaceAll("\\\n", " ").matchAll(TOKEN)) {
    if (word === undefined) commands.push([]);
    else commands.at(-1)?.push(word.replace(/^(['"])(.*)\1$/s, "$2").replaceAll('\\"', '"'));
  }
  return commands;
}

function checkSynod(words: readonly string[]): void {
  if (words[1] === "etcd") return void readFlags(words.slice(2).filter((word) => word !== "…"));
  const shell = new Command().enablePositionalOptions().addCommand(buildProgram());
  // The outermost hook runs after all parsing, and before anything connects.
  shell.hook("preAction", () => {
    throw new CommanderError(0, "parsed", "The command is valid.");
  });
  for (const command of commandsBelow(shell)) {
    command.allowExcessArguments(words.includes("…")).configureOutput({ writeOut: () => {}, writeErr: () => {} });
    // An ellipsis stands for the other options.
    if (words.includes("…")) for (const option of command.options) option.makeOptionMandatory(false);
    for (const taker of [...command.options, ...command.registeredArguments]) {
      const parse = taker.parseArg;
      if (parse !== undefined)
        taker.argParser((text, earlier: unknown) => (PLACEHOLDER.test(text) ? text : parse(text, earlier)));
    }
  }
  try {
    shell.parse(words, { from: "user" });
  } catch (error) {
    if (!(error instanceof CommanderError) || error.exitCode !== 0) throw error;
  }
}
