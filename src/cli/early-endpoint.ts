import { Command, Option } from "commander";
import { parseEndpoints } from "./value-parsers.ts";

const NAME = "endpoint";

export function takesEndpoint(command: Command): boolean {
  return command.options.some((option) => option.attributeName() === NAME);
}

/**
 * Also accepts --endpoint before the name of a subcommand, as in `synod --endpoint 10.0.0.1 kv get greeting`. Tools
 * such as etcdctl expect it there.
 */
export function acceptEarlyEndpoint(group: Command): void {
  group.enablePositionalOptions();
  group.addOption(new Option(`--${NAME} <url>`).argParser(parseEndpoints).hideHelp());
  group.hook("preAction", (_group, command) => {
    const given: unknown = group.getOptionValue(NAME);
    if (given === undefined || command.getOptionValueSource(NAME) === "cli") return;
    if (!takesEndpoint(command)) command.error(`error: '${command.name()}' has no option --${NAME}`);
    command.setOptionValueWithSource(NAME, given, "early");
  });
}

/**
 * The name of the subcommand in the arguments of a group, such as `get` in `--endpoint 10.0.0.1 get greeting`. It
 * leaves a missing or invalid URL for the group to report.
 */
export function subcommandIn(args: string[]): string | undefined {
  return new Command().option(`--${NAME} [url]`).passThroughOptions().parseOptions(args).operands[0];
}
