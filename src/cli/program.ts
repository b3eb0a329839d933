import { type Command, CommanderError } from "commander";
import { type CommandRow, COMMANDS, rowOf, type Traits, traitsOf } from "./command-table.ts";
import { subcommandIn } from "./early-endpoint.ts";
import { rootCommand } from "./root-command.ts";
import { requireCommandPlatform } from "./windows.ts";

/** The commands and traits that a command line needs before it can be parsed in full. */
export interface Choice {
  /** The commands to load. The help and the suggestions for an unknown name need them all. */
  readonly rows: readonly CommandRow[];
  readonly traits: Traits;
  /** The only subcommand to build. */
  readonly subcommand?: string | undefined;
  /** Set if this function does all that the command line asks for. */
  readonly answer?: (() => Promise<void>) | undefined;
}

const ALL: Choice = { rows: COMMANDS, traits: {} };

/** Lets the root command parse `args` up to the name of a command. It loads no command, and prints nothing. */
export function chooseCommand(args: readonly string[]): Choice {
  const root = rootCommand([])
    .passThroughOptions()
    .configureOutput({ writeOut: () => {}, writeErr: () => {} });
  try {
    const [name, ...rest] = root.parseOptions([...args]).operands;
    const row = rowOf(name);
    if (row === undefined || row.listsAllCommands) return ALL;
    const subcommand = row.subcommands && subcommandIn(rest);
    const answer = rest.length === 1 && rest[0] === "--version" ? row.printVersion : undefined;
    return { rows: [row], traits: traitsOf(name, subcommand), subcommand, answer };
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // The root command has met --version or an invalid option. It will stop there again, and print that.
    return { rows: [], traits: {} };
  }
}

/** Loads the code of the chosen commands, and returns a function that builds the command line with them. */
export async function loadProgram({ rows, subcommand }: Choice = ALL): Promise<(finished?: AbortSignal) => Command> {
  const loaded = await Promise.all(rows.map(async ({ heading, load }) => ({ heading, build: await load() })));
  return (finished) =>
    rootCommand(
      loaded.map(({ heading, build }) => build(subcommand).helpGroup(heading)),
      { finished, requirePlatform: requireCommandPlatform },
    );
}
