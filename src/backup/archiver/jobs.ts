import { fork } from "node:child_process";
import { extname, join } from "node:path";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { ErrorCode } from "../../base/errors/table.ts";
import { SILENT } from "../../base/text/progress.ts";
import { checkBackup } from "../restore/checked-backup.ts";
import { openStore } from "../archive/backup-location.ts";
import { chainEnd, readCatalog } from "../archive/catalog.ts";
import { prune } from "../archive/prune.ts";

const MAIN = join(import.meta.dirname, `job-main${extname(import.meta.filename)}`);

/** The work that grows with the state or with the archive. */
export const JOBS = {
  async check(file: string, scratch: string) {
    const { facts, digest } = await checkBackup(file, { scratch }, SILENT);
    return { facts, digest };
  },
  async findEnd(archive: string, cluster: string) {
    const store = await openStore(archive);
    // This creates a missing folder.
    await store.stage("");
    return chainEnd(await readCatalog(store), cluster);
  },
  async prune(archive: string, cluster: string, retentionMs: number) {
    return prune(await openStore(archive), { cluster, retentionMs, nowMs: Date.now() });
  },
};

type Jobs = typeof JOBS;
export type JobOutcome = { readonly result: unknown } | { readonly code: ErrorCode; readonly message: string };

/** Jobs run one at a time, because two may not fit in memory. Each task of the archiver queues at most one. */
let last: Promise<unknown> = Promise.resolve();

/** Runs a job in a process of its own. So it never delays a segment, and all of its memory is freed afterward. */
export function runJob<Name extends keyof Jobs>(
  signal: AbortSignal,
  name: Name,
  ...args: Parameters<Jobs[Name]>
): Promise<Awaited<ReturnType<Jobs[Name]>>> {
  const result = last.then(() => inChild(signal, name, args));
  last = result.catch(() => {});
  return result as Promise<Awaited<ReturnType<Jobs[Name]>>>;
}

function inChild(signal: AbortSignal, name: string, args: readonly unknown[]): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let outcome: JobOutcome | undefined;
    fork(MAIN, [name, JSON.stringify(args)], {
      signal,
      killSignal: "SIGKILL",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    })
      .on("message", (message: JobOutcome) => (outcome = message))
      .on("error", reject)
      .on("close", (code, killed) => {
        outcome ??= {
          code: "SYNOD_ERR_INTERNAL",
          message: `The archiver's job "${name}" ended with ${killed ?? code}. It needs as much memory as a member.`,
        };
        if ("code" in outcome) reject(new SynodError(outcome.code, outcome.message));
        else resolve(outcome.result);
      });
  });
}
