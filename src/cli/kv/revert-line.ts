import type { Command } from "commander";
import { shellWord } from "../../base/text/printable.ts";
import { hasTerminal } from "../question.ts";

/** The options that say which cluster a command talks to, and as whom. */
const CONNECTION = new Set(["kubernetes", "namespace", "context", "serviceAccount", "endpoint", "credentials"]);

/** A `synod kv revert` to paste. It reaches the cluster in the same way as the command that prints it. */
export function revertLine(command: Command, prefix: string, ...options: readonly string[]): string {
  const connection = new Map<string, string>();
  for (let level: Command | null = command; level !== null; level = level.parent) {
    for (const option of level.options) {
      const [name, flag] = [option.attributeName(), `--${option.name()}`];
      if (CONNECTION.has(name) && level.getOptionValueSource(name) === "cli" && !connection.has(flag))
        connection.set(flag, String(level.getOptionValue(name)));
    }
  }
  const flags = [...options, ...(prefix === "" ? ["--all-keys"] : []), ...[...connection].flat()];
  const words = prefix.startsWith("-") ? [...flags, "--", prefix] : [prefix, ...flags];
  return `synod kv revert ${words.map(shellWord).join(" ")}`;
}

/**
 * The `synod kv revert` that undoes this command. Without a terminal, as under `kubectl exec`, it gets --yes, because
 * it could not ask for confirmation.
 */
export function undoLine(command: Command, prefix: string, ...options: readonly string[]): string {
  return revertLine(command, prefix, ...options, ...(hasTerminal() ? [] : ["--yes"]));
}
