import { ignoreHangupUnderNohup } from "../base/system/nohup.ts";
import { hasReadableArguments } from "./process-input.ts";
import { runProgram } from "./run-program.ts";
import { endOnSignalsAsProcess1, ignoreUserSignals } from "./child-command/signals.ts";

/** Besides a member, these commands collect garbage or lock a data directory, so they need `NODE_FLAGS`. */
const NEEDS_FLAGS = /^(backup|import|recover|fork|dev|kv revert) /;

/**
 * The arguments without the options and their values, such as `kv revert` for `--endpoint URL kv revert`. They end at a
 * request for help, which is about the words before it.
 */
function commandWords(all: readonly string[]): string[] {
  const helpAt = all.findIndex((word) => word === "-h" || word === "--help");
  const args = helpAt === -1 ? all : all.slice(0, helpAt);
  return args.filter((word, at) => !word.startsWith("-") && !/^(--[^=]+|-\w)$/.test(args[at - 1] ?? ""));
}

async function main(): Promise<void> {
  // Programs that manage etcd ask for its version before they start each member, so answer without loading all
  // commands.
  if (process.argv.slice(2).join(" ") === "etcd --version")
    return (await import("../etcd/command/print-version.ts")).printVersion();
  const isMember = ["node", "etcd"].includes(process.argv[2] ?? "");
  const words = commandWords(process.argv.slice(2));
  const command = `${words.join(" ")} `;
  // Restart Node.js only if all arguments are UTF-8, because the new process could no longer detect invalid bytes.
  if ((isMember || NEEDS_FLAGS.test(command)) && hasReadableArguments(process.argv)) {
    const { limitYoungGeneration, restartWith, sizeHeap } = await import("../server/process/size-heap.ts");
    if (isMember) sizeHeap();
    else if (/^(recover|fork|backup job) /.test(command)) limitYoungGeneration();
    else restartWith();
  }
  // The interactive commands stop with their terminal even under `nohup`.
  if (!/^(dev|chaos|view) /.test(command)) ignoreHangupUnderNohup();
  endOnSignalsAsProcess1();
  await runProgram(words, isMember);
}

/** Node.js ends once nothing is left to wait for. That must not look like success while the command is unfinished. */
function failUnfinished(): void {
  process.stderr.write("SYNOD_ERR_INTERNAL: The command stopped before it was finished.\n");
  process.exitCode = 1;
}

ignoreUserSignals();
process.once("beforeExit", failUnfinished);
void main().finally(() => process.off("beforeExit", failUnfinished));
