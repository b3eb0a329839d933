import type { Command } from "commander";
import { backupCommand } from "./backup-command.ts";
import { chaosCommand } from "./chaos-command.ts";
import { checkCommand } from "./check-command.ts";
import { compactCommand } from "./compact-command.ts";
import { completionCommand } from "./completion-command.ts";
import { controllerCommand } from "./controller-command.ts";
import { devCommand } from "./dev-command.ts";
import { electCommand } from "./elect-command.ts";
import { etcdCommand } from "../etcd/command/etcd-command.ts";
import { importCommand } from "./import-command.ts";
import { kvCommand } from "./kv-command.ts";
import { leaseCommand } from "./lease-command.ts";
import { lockCommand } from "./lock-command.ts";
import { locksCommand } from "./locks-command.ts";
import { forkCommand } from "./fork-command.ts";
import { memberCommand } from "./member-command.ts";
import { nodeCommand } from "./node-command.ts";
import { registerCommand } from "./register-command.ts";
import { recoverCommand } from "./recover-command.ts";
import { secureCommand } from "./secure-command.ts";
import { statusCommand } from "./status-command.ts";
import { usageCommand } from "./usage-command.ts";
import { viewCommand } from "./view-command.ts";
import { watchCommand } from "./watch-command.ts";
import { type CommandGroups, rootCommand } from "./root-command.ts";

/** Builds the whole command line. */
export function buildProgram(finished?: AbortSignal): Command {
  return rootCommand(allCommands(), finished);
}

function allCommands(): CommandGroups {
  return {
    "Use a cluster:": [
      kvCommand(),
      watchCommand(),
      lockCommand(),
      electCommand(),
      locksCommand(),
      registerCommand(),
      leaseCommand(),
      compactCommand(),
      usageCommand(),
      statusCommand(),
      checkCommand(),
      chaosCommand(),
    ],
    "Develop on this machine:": [devCommand(), completionCommand()],
    "Run a cluster:": [
      secureCommand(),
      nodeCommand(),
      etcdCommand(),
      memberCommand(),
      backupCommand(),
      importCommand(),
      recoverCommand(),
      forkCommand(),
    ],
    "Run on Kubernetes:": [controllerCommand(), viewCommand()],
  };
}
