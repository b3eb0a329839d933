import { fork } from "node:child_process";
import { extname, join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import type { CheckedBackup } from "../restore/verify-backup.ts";

const MAIN = join(import.meta.dirname, `check-main${extname(import.meta.filename)}`);

/** The memory reserved for the archiver. The child process that checks a backup may use the rest of the container's. */
export const ARCHIVER_BYTES = 150 * 1024 * 1024;

export type Outcome = CheckedBackup | { readonly code: ErrorCode; readonly message: string };

/** Checks a backup in a process of its own. So it never delays a segment, and all of its memory is freed afterward. */
export function checkInChild(file: string, scratch: string, signal: AbortSignal): Promise<CheckedBackup> {
  return new Promise((resolve, reject) => {
    let outcome: Outcome | undefined;
    fork(MAIN, [file, scratch], { signal, killSignal: "SIGKILL", stdio: ["ignore", "ignore", "inherit", "ipc"] })
      .on("message", (message: Outcome) => (outcome = message))
      .on("error", reject)
      .on("close", (code, killed) => {
        outcome ??= {
          code: "SYNOD_ERR_INTERNAL",
          message: `The check of a full backup ended with ${killed ?? code}. It needs as much memory as a member.`,
        };
        if ("code" in outcome) reject(new SynodError(outcome.code, outcome.message));
        else resolve(outcome);
      });
  });
}
