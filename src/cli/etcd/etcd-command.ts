import { Command } from "commander";

export function etcdCommand(): Command {
  return new Command("etcd")
    .description("run one member with etcd's flags, ETCD_* variables or configuration file")
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async (_options, { args }: Command) => (await import("./run-etcd.ts")).runEtcd(args));
}
