import http from "node:http";
import type { Command } from "commander";
import { reportFailure } from "./exit-codes.ts";
import { endWhenOutputFails } from "./output.ts";
import { forgetEmptyVariables, requireReadableArguments } from "./process-input.ts";
import { rootCommand } from "./root-command.ts";

/** How often `stopWithLauncher` checks that the launcher is alive. */
const CHECK_MS = 100;

/**
 * Builds the command line. Commands such as `node` load only their own code, so they start sooner and take less memory.
 */
async function loadProgram(name: string | undefined, signal: AbortSignal): Promise<Command> {
  if (name === "node") return rootCommand({ [name]: [(await import("./node-command.ts")).nodeCommand()] });
  if (name === "etcd")
    return rootCommand({ [name]: [(await import("../etcd/command/etcd-command.ts")).etcdCommand()] });
  if (name === "kv") return rootCommand({ [name]: [(await import("./kv-command.ts")).kvCommand()] }, signal);
  if (name === "--version" || name === "-V") return rootCommand({});
  return (await import("./program.ts")).buildProgram(signal);
}

export async function runProgram(isMember: boolean): Promise<void> {
  endWhenOutputFails(isMember);
  stopWithLauncher();
  // Replace Node's HTTP agent, which uses a proxy under NODE_USE_ENV_PROXY. A corporate proxy can reach neither this
  // machine nor the cluster's network. The variable stays set for commands that synod runs.
  http.globalAgent = new http.Agent();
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

/**
 * Stops this process when bin/synod.mjs dies, which is its parent if the user's Node.js was too old. It polls the
 * parent's pid, because an IPC channel would be closed when `sizeHeap` re-executes Node.js.
 */
function stopWithLauncher(): void {
  const launcher = process.env["SYNOD_LAUNCHER_PID"];
  if (launcher === undefined) return;
  delete process.env["SYNOD_LAUNCHER_PID"];
  const timer = setInterval(() => {
    if (process.ppid === Number(launcher)) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, CHECK_MS).unref();
}
