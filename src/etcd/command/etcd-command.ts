import { Command } from "commander";
import { OPTIONS } from "./option-table.ts";

const EXAMPLES = `
Each flag is also a variable, such as ETCD_DATA_DIR for --data-dir.
etcd's other flags are needless or refused, and the member says why.

Examples:
  synod etcd
  synod etcd --config-file etcd.yaml
`;

/** Defines `synod etcd`. It parses its arguments itself, because Go's flag syntax differs from commander's. */
export function etcdCommand(): Command {
  return new Command("etcd")
    .description("run one member with etcd's flags, variables or configuration file")
    .allowUnknownOption()
    .allowExcessArguments()
    .addHelpText("after", ({ command }) => `\nFlags with an effect:\n${listFlags(command)}\n${EXAMPLES}`)
    .action(async (_options, command: Command) => {
      if (command.args.includes("-help")) command.help();
      const { runEtcd } = await import("./run-etcd.ts");
      await runEtcd(command.args);
    });
}

function listFlags(command: Command): string {
  const flags = Object.entries(OPTIONS).flatMap(([name, { treatment }]) =>
    treatment === "honoured" ? `--${name}` : [],
  );
  return command.createHelp().boxWrap(flags.join(" "), 78).replaceAll(/^/gm, "  ");
}
