import { existsSync } from "node:fs";
import { assert } from "../../base/codec/assert.ts";
import { hasCode, SynodError } from "../../base/errors/synod-error.ts";
import type { Narrator, Report } from "../../base/text/progress.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { pagesOf } from "../../client/values/pages.ts";
import { readBackup } from "../../backup/archive/backup-location.ts";
import { isNotCovered } from "../../backup/archive/choose-point.ts";
import { type PointFlags, pointOf } from "../../backup/restore/point-flags.ts";
import type { StoreState } from "../../store/store-state.ts";
import { ALL_KEYS, type KeyRange, rangeAfter } from "../../store/key-range.ts";
import { type Keys, saveKeys, stateOf } from "./key-file.ts";
import { revisionAt } from "./revision-at.ts";

const PAGE_KEYS = 1_000;

/**
 * Reads a range from the running cluster. With revision 0, each page is read at the newest revision, so that no
 * compaction can make the read fail.
 */
export async function* keysInCluster(client: RawClient, range: KeyRange, revision: number, report: Report): Keys {
  let keys = 0;
  let first = revision;
  for await (const page of pagesOf(client, { ...range, revision }, (query) =>
    client.read({ ...query, revision }, {}),
  )) {
    first = page.revision;
    yield* page.items.map(stateOf);
    report(`${(keys += page.items.length)} keys`);
  }
  return { revision: first };
}

export async function* keysInState(state: StoreState, range = ALL_KEYS): Keys {
  let after: Uint8Array | undefined;
  do {
    const page = state.answer({ type: "range", ...rangeAfter(range, after), revision: 0, limit: PAGE_KEYS });
    assert(page.type === "range", "a range answers a query for a range");
    yield* page.items.map(stateOf);
    after = page.items.at(-1)?.key;
  } while (after !== undefined);
  return { revision: state.revision };
}

interface Sources {
  readonly client: RawClient;
  /** The id of the running cluster. */
  readonly cluster: string;
  readonly range: KeyRange;
  readonly archive: string | undefined;
  /** Reads the archive of a cluster on Kubernetes. */
  readonly inJob: ((point: PointFlags, report: Report) => Keys) | undefined;
}

/**
 * Copies the past keys to a file, from the cluster's history or from an archive. The copy of an earlier run is reused
 * only if the source has lost the point, because the same revision can mean another state after volumes went back in
 * time.
 */
export async function savePast(path: string, sources: Sources, asked: PointFlags, narrator: Narrator): Promise<void> {
  const { client, cluster, range, archive, inJob } = sources;
  const { revision, time } = asked;
  const point = { revision, time, cluster: asked.cluster ?? cluster };
  const keepCopy = (error: unknown): void => {
    if (!isNotCovered(error) || !existsSync(path)) throw error;
    narrator.say("The archive no longer has that point. An earlier run has copied its keys.");
  };
  if (archive !== undefined)
    return readBackup(archive, pointOf(point), narrator).then(
      ({ state }) => saveKeys(path, keysInState(state, range)),
      keepCopy,
    );
  if (point.cluster === cluster) {
    try {
      const past = revision ?? (await revisionAt(client, range, time as string));
      return await narrator.progress("reading the history", (report) =>
        saveKeys(path, keysInCluster(client, range, past, report)),
      );
    } catch (error) {
      if (!hasCode(error, "SYNOD_ERR_COMPACTED")) throw error;
      const gone = revision === undefined ? error.message : `The cluster's history no longer has revision ${revision}.`;
      if (existsSync(path)) return narrator.say(`${gone} An earlier run has copied its keys.`);
      if (inJob === undefined)
        throw new SynodError(error.code, `${gone} Name an archive with --archive. Nothing was changed.`);
      narrator.say(gone);
    }
  }
  if (inJob === undefined) throw new SynodError("SYNOD_ERR_BAD_REQUEST", "--cluster needs --archive or --kubernetes.");
  await narrator.progress("reading the archive", (report) => saveKeys(path, inJob(point, report))).catch(keepCopy);
}
