import { rangeOf } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { printable } from "../../base/text/printable.ts";
import { countBytes, SILENT } from "../../base/text/progress.ts";
import type { RawClient } from "../../client/raw-client.ts";
import type { KubernetesFlags } from "../../pods/connect-to-pods.ts";
import { decodeKeys, encodeKeys, saveKeys } from "../../backup/revert/key-file.ts";
import { keysInArchive, keysInCluster } from "../../backup/revert/sources.ts";
import { collectUnderPressure } from "../../server/process/collect-under-pressure.ts";
import { availableBytes } from "../../server/process/process-memory.ts";
import { narrator, withProgress } from "../progress.ts";
import { type PointFlags, pointOf } from "../restore-point.ts";
import { writeExport } from "./export.ts";

export interface PastFlags extends PointFlags, Partial<KubernetesFlags> {
  readonly archive?: string;
}

interface Target {
  readonly client: RawClient;
  /** The id of the running cluster. */
  readonly cluster: string;
  readonly prefix: string;
}

/** Copies the old keys to a file: from the history if it has them, and else from an archive. */
export async function savePast(path: string, target: Target, flags: PastFlags): Promise<void> {
  const { archive, kubernetes, revision, cluster = target.cluster } = flags;
  const range = rangeOf(target.prefix);
  if (archive !== undefined) {
    collectUnderPressure(availableBytes());
    return saveKeys(path, keysInArchive(archive, range, pointOf({ ...flags, cluster }), narrator));
  }
  if (revision !== undefined && cluster === target.cluster) {
    try {
      return await withProgress("reading the history", (report) =>
        saveKeys(path, keysInCluster(target.client, range, revision, report)),
      );
    } catch (error) {
      if (!(error instanceof SynodError && error.code === "SYNOD_ERR_COMPACTED")) throw error;
      const gone = `The cluster's history no longer has revision ${revision}.`;
      if (kubernetes === undefined)
        throw new SynodError(error.code, `${gone} Name an archive with --archive. Nothing was changed.`);
      narrator.say(gone);
    }
  }
  if (kubernetes === undefined)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", "--time and --cluster need --archive or --kubernetes.");
  const { runAtArchive } = await import("../../pods/archive-job.ts");
  const point = revision === undefined ? `--time=${flags.time}` : `--revision=${revision}`;
  await withProgress("reading the archive in a job", (report) => {
    const say = (line: string): void => {
      report(null);
      narrator.say(printable(line));
    };
    const output = runAtArchive(
      { ...flags, kubernetes },
      "keys",
      [point, `--cluster=${cluster}`, "--", target.prefix],
      say,
    );
    return saveKeys(path, decodeKeys(countBytes(output, report)));
  });
}

/** The other end of that job. */
export async function printPast(archive: string, prefix: string, flags: PointFlags): Promise<void> {
  const aside = { ...SILENT, warn: narrator.warn, say: (line: string) => void process.stderr.write(`${line}\n`) };
  for await (const part of encodeKeys(keysInArchive(archive, rangeOf(prefix), pointOf(flags), aside)))
    await writeExport(part);
}
