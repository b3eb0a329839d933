import { type Command, Option } from "commander";
import { parseEndpoints } from "./value-parsers.ts";

export interface EndpointFlags {
  /** URLs, separated by commas. */
  readonly endpoint?: string;
}

/** The location of the cluster keys, if the cluster uses them; see `givenKeys`. */
export interface KeyFlags {
  readonly keyDir?: string;
}

export function withEndpoint(command: Command): Command {
  const description =
    "URL or host:port of any member, or of several, separated by commas (default: the local cluster in ./.synod/dev)";
  return command
    .addOption(new Option("--endpoint <url>", description).env("SYNOD_ENDPOINT").argParser(parseEndpoints))
    .option("--credentials <dir>", "directory with ca.crt and token, for a secure cluster (env: SYNOD_CREDENTIALS)");
}

export function withKeyDir(command: Command): Command {
  return command.option(
    "--key-dir <dir>",
    "directory with the cluster's keys, in the files current and previous (env: SYNOD_KEY_DIR)",
  );
}

export function logLevelOption(what = "the least important messages to log"): Option {
  return new Option("--log-level <level>", what)
    .choices(["fatal", "error", "warn", "info", "debug", "trace", "silent"])
    .default("info");
}

/** Without the slash, `config` would also cover `configs/a`, and an unset variable would cover all keys. */
export function requireDirectoryPrefix(prefix: string, command: Command): void {
  if (!prefix.endsWith("/")) command.error('error: with a directory, the prefix must end with "/", such as config/');
  if (/^\.\.?\//.test(prefix)) command.error("error: the prefix looks like a path. Give the prefix first, without ./");
}
