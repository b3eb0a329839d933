import type { Command } from "commander";

/** A command's demands on its process and its platform. They are known before the command's code is loaded. */
export interface Traits {
  /** It runs a member, so Node.js restarts with the heap of the member's memory plan. */
  readonly isMember?: true;
  /** The variable that stands for a member's `--memory-mib`. */
  readonly memoryVariable?: string;
  /** It calls `collectGarbage`, so Node.js restarts with `NODE_FLAGS`. */
  readonly collectsGarbage?: true;
  /** It replays a member's WAL, so Node.js restarts with a young generation no larger than a member's. */
  readonly limitsYoungGeneration?: true;
  /** An argument or an option may name an S3 bucket. The process then gets the environment that the SDK needs. */
  readonly usesBuckets?: true;
  /** It is interactive, so it stops with its terminal even under `nohup`. */
  readonly stopsWithTerminal?: true;
  /** It starts, signals or reads members on this machine, unless it gets --kubernetes. Windows cannot do that. */
  readonly usesLocalMembers?: true;
  /** Its last argument is a command that it runs. Windows cannot stop such a command. */
  readonly runsChildCommand?: true;
  /** It never runs on Windows. The text names it in the error. */
  readonly notOnWindows?: string;
}

interface Row extends Traits {
  /** Loads the command's code. The function that it returns may leave out all subcommands but the given one. */
  readonly load: () => Promise<(subcommand?: string) => Command>;
  /** The traits that single subcommands have besides those of the row. */
  readonly subcommands?: Readonly<Record<string, Traits>>;
  /** Answers a lone `--version` without a restart. Programs that manage etcd ask before they start each member. */
  readonly printVersion?: () => Promise<void>;
  /** It prints the other commands, so they are loaded with it. */
  readonly listsAllCommands?: true;
}

/** All commands, by their heading in the help. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, Row>>>> = {
  "Use a cluster:": {
    kv: {
      load: async () => (await import("./kv-command.ts")).kvCommand,
      subcommands: { history: { usesBuckets: true }, revert: { usesBuckets: true, collectsGarbage: true } },
    },
    watch: { load: async () => (await import("./watch-command.ts")).watchCommand },
    lock: { load: async () => (await import("./lock-command.ts")).lockCommand, runsChildCommand: true },
    elect: { load: async () => (await import("./elect-command.ts")).electCommand, runsChildCommand: true },
    locks: { load: async () => (await import("./locks-command.ts")).locksCommand },
    register: { load: async () => (await import("./register-command.ts")).registerCommand, runsChildCommand: true },
    lease: { load: async () => (await import("./lease-command.ts")).leaseCommand },
    compact: { load: async () => (await import("./compact-command.ts")).compactCommand },
    usage: { load: async () => (await import("./usage-command.ts")).usageCommand },
    status: { load: async () => (await import("./status-command.ts")).statusCommand },
    check: { load: async () => (await import("./check-command.ts")).checkCommand },
    chaos: {
      load: async () => (await import("./chaos-command.ts")).chaosCommand,
      usesLocalMembers: true,
      stopsWithTerminal: true,
    },
  },
  "Develop on this machine:": {
    dev: {
      load: async () => (await import("./dev-command.ts")).devCommand,
      usesLocalMembers: true,
      stopsWithTerminal: true,
    },
    completion: {
      load: async () => (await import("./completion-command.ts")).completionCommand,
      listsAllCommands: true,
    },
  },
  "Run a cluster:": {
    secure: { load: async () => (await import("./secure-command.ts")).secureCommand },
    node: { load: async () => (await import("./node-command.ts")).nodeCommand, isMember: true },
    etcd: {
      load: async () => (await import("../etcd/command/etcd-command.ts")).etcdCommand,
      isMember: true,
      memoryVariable: "ETCD_MEMORY_MIB",
      printVersion: async () => (await import("../etcd/command/print-version.ts")).printVersion(),
    },
    member: { load: async () => (await import("./member-command.ts")).memberCommand },
    backup: {
      load: async () => (await import("./backup-command.ts")).backupCommand,
      usesBuckets: true,
      collectsGarbage: true,
      subcommands: {
        run: { notOnWindows: "The archiver" },
        restore: { usesLocalMembers: true },
        job: { usesLocalMembers: true, limitsYoungGeneration: true },
      },
    },
    import: {
      load: async () => (await import("./import-command.ts")).importCommand,
      usesBuckets: true,
      usesLocalMembers: true,
    },
    recover: {
      load: async () => (await import("./recover-command.ts")).recoverCommand,
      usesBuckets: true,
      usesLocalMembers: true,
      limitsYoungGeneration: true,
    },
    fork: {
      load: async () => (await import("./fork-command.ts")).forkCommand,
      subcommands: { export: { usesLocalMembers: true, limitsYoungGeneration: true } },
    },
  },
  "Run on Kubernetes:": {
    controller: {
      load: async () => (await import("./controller-command.ts")).controllerCommand,
      notOnWindows: "The controller",
    },
    view: { load: async () => (await import("./view-command.ts")).viewCommand, stopsWithTerminal: true },
  },
};

export interface CommandRow extends Row {
  readonly name: string;
  readonly heading: string;
}

export const COMMANDS: readonly CommandRow[] = Object.entries(GROUPS).flatMap(([heading, group]) =>
  Object.entries(group).map(([name, row]) => ({ name, heading, ...row })),
);

export function rowOf(name: string | undefined): CommandRow | undefined {
  return COMMANDS.find((row) => row.name === name);
}

/** The traits of a command such as `status`, or of a subcommand such as `kv revert`. */
export function traitsOf(name?: string, subcommand = ""): Traits {
  const row = rowOf(name);
  return { ...row, ...row?.subcommands?.[subcommand] };
}
