import type { Command } from "commander";

/**
 * Requires that the child command is exactly what follows `--`. Otherwise an unset variable in `synod lock $NAME --
 * nice job` would take the lock "nice", and in `synod lock name job --wait 5` synod would consume the job's `--wait`.
 */
export function requireSeparator(self: Command): void {
  const command = self.processedArgs.at(-1) as readonly string[];
  if (command[0] === "") self.error("error: the command is empty");
  const after = wordsAfterSeparator(self);
  // Allow an earlier `--` if a lock name or value starts with a dash, because there is no other way to pass one.
  const protectsDash = after.slice(0, Math.max(0, after.length - command.length)).some((word) => word.startsWith("-"));
  if (after.length === command.length || protectsDash) return;
  const names = self.registeredArguments.slice(0, -1).map((argument) => argument.name().toUpperCase());
  self.error(`error: put ${names.join(" and ")} before --, and the command after it`);
}

/** The arguments after the first `--`. They are read from the parent command, where commander has not removed it yet. */
export function wordsAfterSeparator({ parent }: Command): string[] {
  const given = parent?.args ?? [];
  return given.includes("--") ? given.slice(given.indexOf("--") + 1) : [];
}
