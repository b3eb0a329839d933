import type { Command } from "commander";
import { reportFailure } from "./exit-codes.ts";
import { stopWithLauncher } from "./launcher.ts";
import { endWhenOutputFails } from "./output.ts";
import { forgetEmptyVariables, requireReadableArguments } from "./process-input.ts";
import { avoidProxy } from "./proxy.ts";
import { rootCommand } from "./root-command.ts";

/** These commands start sooner without the code of the others, and a member stays smaller. */
async function loadProgram(name: string | undefined, signal: AbortSignal): Promise<Command> {
  if (name === "node") return rootCommand({ [name]: [(await import("./node-command.ts")).nodeCommand()] });
  if (name === "etcd")
    return rootCommand({ [name]: [(await import("../etcd/command/etcd-command.ts")).etcdCommand()] });
  if (name === "kv") return rootCommand({ [name]: [(await import("./kv-command.ts")).kvCommand()] }, signal);
  if (name === "--version" || name === "-V") return rootCommand({});
  return (await import("./program.ts")).buildProgram(signal);
}

export async function runProgram(): Promise<void> {
  endWhenOutputFails();
  stopWithLauncher();
  avoidProxy();
  forgetEmptyVariables();
  /** Closes the tunnels of --kubernetes, which would keep the process alive. */
  const finished = new AbortController();
  try {
    requireReadableArguments(process.argv);
    const program = await loadProgram(process.argv[2], finished.signal);
    await program.parseAsync(process.argv);
  } catch (error) {
    process.exitCode = reportFailure(error);
  } finally {
    finished.abort();
  }
}
