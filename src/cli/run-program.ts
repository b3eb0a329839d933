import http from "node:http";
import { reportFailure } from "./exit-codes.ts";
import { endWhenOutputFails } from "./output.ts";
import { forgetEmptyVariables, requireReadableArguments } from "./process-input.ts";
import { loadProgram } from "./program.ts";
import { rootCommand } from "./root-command.ts";

/** How often `stopWithLauncher` checks that the launcher is alive. */
const CHECK_MS = 100;

/** Runs the command line, which has these `words` besides its options. */
export async function runProgram(words: readonly string[], isMember: boolean): Promise<void> {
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
    const asksVersion = ["--version", "-V"].includes(process.argv[2] ?? "");
    const program = asksVersion ? rootCommand([]) : (await loadProgram(words))(finished.signal);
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
