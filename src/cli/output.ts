import { SynodError } from "../base/errors/synod-error.ts";
import { LogOutput } from "../server/process/log-output.ts";
import { reportFailure } from "./exit-codes.ts";
import { openOnFirstUse } from "./standard-streams.ts";

const notices = new LogOutput({ fd: 2 });

/** Writes to standard error in the background. On a full pipe, `process.stderr` can block the renewals of a lease. */
export function printNotice(line: string): void {
  notices.write(line);
  void notices.flush(0);
}

/**
 * Exits if the output cannot be written, for example to a full disk. The command goes on if the output is closed, as
 * with `synod … | head`, because it must still finish. It also goes on if a notice to standard error is lost.
 *
 * A member keeps the standard error of Node.js, because a full pipe must never block it.
 */
export function endWhenOutputFails(isMember: boolean): void {
  if (isMember) process.stderr.on("error", () => {});
  else openOnFirstUse("stderr", () => {});
  openOnFirstUse("stdout", (error) => {
    if (error.code === "EPIPE") return;
    process.exit(reportFailure(new SynodError("SYNOD_ERR_DISK", `Cannot write the output: ${error.message}.`)));
  });
}

/**
 * Writes to standard output and waits until it has drained, so that nothing piles up in memory. Resolves with false
 * once the reader has gone away.
 */
export function writeOutput(part: string | Uint8Array): Promise<boolean> {
  return new Promise((resolve) => {
    process.stdout.write(part, (error) => resolve(error === null || error === undefined));
  });
}

/** Like `writeOutput`, but throws if the reader has gone away. For output such as a backup, which must be complete. */
export async function writeOrFail(what: string, part: string | Uint8Array): Promise<void> {
  if (!(await writeOutput(part)))
    throw new SynodError("SYNOD_ERR_DISK", `The output was closed before ${what} was complete.`);
}

/**
 * Throws `SYNOD_ERR_BAD_REQUEST` if binary data would go to a terminal, which could interpret it as control sequences.
 */
export function requireNoTerminal(what: string): void {
  if (!process.stdout.isTTY) return;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    `${what} is not text, so it is not printed. Write it to a file: > FILE`,
  );
}
