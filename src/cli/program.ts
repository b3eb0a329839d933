import type { Command } from "commander";
import { rootCommand, wantedOrAll } from "./root-command.ts";

type Load = () => Promise<(subcommand?: string) => Command>;

/** All commands, by their heading in the help. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, Load>>>> = {
  "Use a cluster:": {
    kv: async () => (await import("./kv-command.ts")).kvCommand,
    watch: async () => (await import("./watch-command.ts")).watchCommand,
    lock: async () => (await import("./lock-command.ts")).lockCommand,
    elect: async () => (await import("./elect-command.ts")).electCommand,
    locks: async () => (await import("./locks-command.ts")).locksCommand,
    register: async () => (await import("./register-command.ts")).registerCommand,
    lease: async () => (await import("./lease-command.ts")).leaseCommand,
    compact: async () => (await import("./compact-command.ts")).compactCommand,
    usage: async () => (await import("./usage-command.ts")).usageCommand,
    status: async () => (await import("./status-command.ts")).statusCommand,
    check: async () => (await import("./check-command.ts")).checkCommand,
    chaos: async () => (await import("./chaos-command.ts")).chaosCommand,
  },
  "Develop on this machine:": {
    dev: async () => (await import("./dev-command.ts")).devCommand,
    completion: async () => (await import("./completion-command.ts")).completionCommand,
  },
  "Run a cluster:": {
    secure: async () => (await import("./secure-command.ts")).secureCommand,
    node: async () => (await import("./node-command.ts")).nodeCommand,
    etcd: async () => (await import("../etcd/command/etcd-command.ts")).etcdCommand,
    member: async () => (await import("./member-command.ts")).memberCommand,
    backup: async () => (await import("./backup-command.ts")).backupCommand,
    import: async () => (await import("./import-command.ts")).importCommand,
    recover: async () => (await import("./recover-command.ts")).recoverCommand,
    fork: async () => (await import("./fork-command.ts")).forkCommand,
  },
  "Run on Kubernetes:": {
    controller: async () => (await import("./controller-command.ts")).controllerCommand,
    view: async () => (await import("./view-command.ts")).viewCommand,
  },
};

/**
 * Loads the code of the command that `words` name, such as `kv get`, and returns a function that builds the command
 * line with it. `completion` lists all commands, so it needs them all.
 */
export async function loadProgram([name, subcommand]: readonly string[] = []): Promise<
  (finished?: AbortSignal) => Command
> {
  const all = Object.entries(GROUPS).flatMap(([heading, group]) =>
    Object.entries(group).map(([each, load]) => [each, heading, load] as const),
  );
  const rows = name === "completion" ? all : wantedOrAll(all, name);
  const loaded = await Promise.all(rows.map(async ([each, heading, load]) => ({ each, heading, build: await load() })));
  return (finished) =>
    rootCommand(
      loaded.map(({ each, heading, build }) => build(each === name ? subcommand : undefined).helpGroup(heading)),
      finished,
    );
}
