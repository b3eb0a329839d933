import http from "node:http";
import type { Command } from "commander";
import { ignoreHangupUnderNohup } from "../base/system/nohup.ts";
import { endOnSignalsAsProcess1 } from "./child-command/signals.ts";
import type { Traits } from "./command-table.ts";
import { reportFailure } from "./exit-codes.ts";
import { endWhenOutputFails } from "./output.ts";
import { forgetEmptyVariables, hasReadableArguments, requireReadableArguments } from "./process-input.ts";
import { chooseCommand, loadProgram } from "./program.ts";

/** Prepares the process for the command that its arguments name, and runs that command. */
export async function runProgram(): Promise<void> {
  const choice = chooseCommand(process.argv.slice(2));
  if (choice.answer) return choice.answer();
  const { traits } = choice;
  await restartIfNeeded(traits);
  if (!traits.stopsWithTerminal) ignoreHangupUnderNohup();
  endOnSignalsAsProcess1();
  endWhenOutputFails(traits.isMember === true);
  // Replace Node's HTTP agent, which uses a proxy under NODE_USE_ENV_PROXY. A corporate proxy can reach neither this
  // machine nor the cluster's network. The variable stays set for commands that synod runs.
  http.globalAgent = new http.Agent();
  forgetEmptyVariables();
  /** Closes the tunnels of --kubernetes, which would keep the process alive. */
  const finished = new AbortController();
  try {
    requireReadableArguments(process.argv);
    const program = (await loadProgram(choice))(finished.signal);
    if (traits.usesBuckets) program.hook("preAction", (_program, command) => prepareForBucket(command));
    await program.parseAsync(process.argv);
  } catch (error) {
    process.exitCode = reportFailure(error);
  } finally {
    finished.abort();
  }
}

/**
 * Sets the environment for the AWS SDK, but only if the command has been given a bucket. The plugin of a kubeconfig
 * inherits the environment, and may need EC2's metadata service.
 */
async function prepareForBucket(command: Command): Promise<void> {
  const places: unknown[] = [...command.args, ...Object.values(command.opts())];
  if (places.some((place) => typeof place === "string" && place.startsWith("s3:")))
    (await import("../backup/files/bucket-settings.ts")).disableNeedlessEc2Metadata();
}

/** Replaces the process with a Node.js that has the flags for these traits. Call it before anything is opened or read. */
async function restartIfNeeded(traits: Traits): Promise<void> {
  if (!traits.isMember && !traits.limitsYoungGeneration && !traits.collectsGarbage) return;
  // Restart only if all arguments are UTF-8, because the new process could no longer detect invalid bytes.
  if (!hasReadableArguments(process.argv)) return;
  const { limitYoungGeneration, restartWith, sizeHeap } = await import("../server/process/size-heap.ts");
  if (traits.isMember) sizeHeap(traits.memoryVariable);
  else if (traits.limitsYoungGeneration) limitYoungGeneration();
  else restartWith();
}
