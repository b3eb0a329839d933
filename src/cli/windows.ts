import type { Command } from "commander";
import { NO_MEMBERS, refuseWindows } from "../base/system/platform.ts";
import { traitsOf } from "./command-table.ts";

/** On Windows, refuses each command that does more than talk to a cluster, before that command has any effect. */
export function requireCommandPlatform(command: Command): void {
  const names = command.parent?.parent ? [command.parent.name(), command.name()] : [command.name()];
  const { isMember, usesLocalMembers, notOnWindows, runsChildCommand } = traitsOf(...names);
  if ((isMember || usesLocalMembers) && command.optsWithGlobals()["kubernetes"] === undefined)
    refuseWindows(NO_MEMBERS);
  if (notOnWindows) refuseWindows(`${notOnWindows} does not run on Windows itself.`);
  // Refuse child commands: synod could not stop one when its lock is lost, so it would run beside the next holder's.
  if (runsChildCommand && command.processedArgs.at(-1).length > 0)
    refuseWindows(
      `\`synod ${names.join(" ")}\` runs no command on Windows itself, because it needs a POSIX process group to stop one.`,
    );
}
