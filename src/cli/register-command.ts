import { Command } from "commander";
import { writable } from "../client/own-keys.ts";
import { untilAborted } from "../base/time/abort-signals.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { COMMAND_EXIT_HELP, type Contest, runContest, ttlOption } from "./holding-commands.ts";
import { healthCheck } from "./child-command/health-check.ts";
import { runCommand } from "./child-command/run-command.ts";
import { treatHangupAsReload } from "./child-command/signals.ts";
import { toMs } from "../base/time/clock.ts";
import { requireSeparator } from "./double-dash.ts";
import { parsePageUrl } from "./value-parsers.ts";

interface RegisterFlags extends EndpointFlags {
  readonly ttl: number;
  readonly health?: string;
}

const EXAMPLE = `
Without a command, the key exists until this process is stopped.

Example:
  synod register pods/1 10.0.0.1:8080 --health http://127.0.0.1:8080/healthz -- ./server
`;

export function registerCommand(): Command {
  return withEndpoint(new Command("register"))
    .description("write a key that exists while a command runs")
    .argument("<key>", "the key to write")
    .argument("<value>", "its value, for example the address of the process")
    .argument("[command...]", "the command with its arguments, after --")
    .addOption(ttlOption("the key expires if this process dies"))
    .option("--health <url>", "write the key only while this URL answers with a 2xx status", parsePageUrl)
    .addHelpText("after", EXAMPLE + COMMAND_EXIT_HELP)
    .hook("preAction", requireSeparator)
    .hook("preAction", (self) => treatHangupAsReload(self.processedArgs.at(-1)))
    .action((key: string, value: string, command: readonly string[], flags: RegisterFlags) =>
      runContest(flags.endpoint, `the key ${key}`, (contest) => register(contest, { key, value, command }, flags)),
    );
}

async function register(
  { scope, stop }: Contest,
  { key, value, command }: { readonly key: string; readonly value: string; readonly command: readonly string[] },
  { ttl, health }: RegisterFlags,
): Promise<number> {
  writable(Buffer.from(key));
  const renewWhile = health === undefined ? {} : { renewWhile: healthCheck(health, toMs(ttl)) };
  // Unregister as soon as a stop signal arrives, so that the child command gets no new requests while it shuts down.
  const options = { ttlMs: toMs(ttl), signal: stop, ended: scope.ended, ...renewWhile };
  const failed = new Promise<never>((_, reject) => {
    scope.coordination.register(key, value, options).catch((error: unknown) => stop.aborted || reject(error));
  });
  return command.length > 0
    ? runCommand(command, failed, stop)
    : Promise.race([failed, untilAborted(stop).then(() => 0)]);
}
