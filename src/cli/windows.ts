import type { Command } from "commander";
import { NO_MEMBERS, refuseWindows } from "../base/system/platform.ts";

/** These commands start, signal or read local members, unless they get --kubernetes. */
const WITH_MEMBERS = /^(synod (node|etcd|import|recover|chaos)|dev .*|backup (restore|job)|fork export)$/;

/** On Windows, refuses each command that does more than talk to a cluster, before that command has any effect. */
export function requireCommandPlatform(command: Command): void {
  const path = `${command.parent?.name()} ${command.name()}`;
  if (WITH_MEMBERS.test(path) && command.optsWithGlobals()["kubernetes"] === undefined) refuseWindows(NO_MEMBERS);
  if (path === "backup run") refuseWindows("The archiver does not run on Windows itself.");
  if (path === "synod controller") refuseWindows("The controller does not run on Windows itself.");
  // Refuse child commands: synod could not stop one when its lock is lost, so it would run beside the next holder's.
  if (/^synod (lock|elect|register)$/.test(path) && command.processedArgs.at(-1).length > 0)
    refuseWindows(`\`${path}\` runs no command on Windows itself, because it needs a POSIX process group to stop one.`);
}
