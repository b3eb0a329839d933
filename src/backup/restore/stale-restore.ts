import { SynodError } from "../../base/errors/synod-error.ts";
import { isEmptyArchive, openStore } from "../archive/backup-location.ts";
import { type Catalog, type History, readCatalog } from "../archive/catalog.ts";
import { candidatesOf, describeHistory } from "../archive/choose-history.ts";
import { choosePoint, hasOptions, type Point } from "../archive/choose-point.ts";

/**
 * A manifest can still name the point or the file of an earlier restore. To restore that again would leave out all that
 * the cluster has archived since, and nobody is there to ask.
 *
 * So this throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the cluster's own `archive` has another history without a
 * successor than the one at `point`. An empty point means a source outside that archive. The other history may be a
 * drill, so a cluster id in `point` overrules this, but only once. Also throws any error from the store.
 */
export async function refuseStaleRestore(archive: string, point: Point): Promise<void> {
  if (await isEmptyArchive(archive)) return;
  const catalog = await readCatalog(await openStore(archive));
  const source = hasOptions(point) ? (await choosePoint(catalog, point)).history : null;
  const candidates = candidatesOf(catalog);
  const leftOut = candidates.findLast((each) => each !== source);
  if (leftOut === undefined) return;
  if (source && point.cluster?.startsWith(source.cluster) && !mayHaveBeenNamed(catalog, source)) return;
  const given = source === null ? "a source outside the archive" : `cluster ${await describeHistory(catalog, source)}`;
  // Without an id, the restore would refuse to choose between several candidates.
  const fields =
    candidates.length === 1
      ? "and remove path, revision, time and cluster"
      : `remove path, revision and time, and set cluster to ${leftOut.id}`;
  throw new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `spec.restoreFrom names ${given}. That would leave out cluster ${await describeHistory(catalog, leftOut)}, ` +
      `which spec.backup has archived. Nothing was changed. To restore that one, give spec.restoreFrom the place of spec.backup, ${fields}.`,
  );
}

/** Whether an earlier restore has named a point of this cluster. A history without a readable header may be its result. */
function mayHaveBeenNamed({ histories }: Catalog, source: History): boolean {
  return histories.some(({ facts }) => {
    const seen = facts?.origin.archive;
    return facts === null || (seen?.withOptions === true && seen.ends[0]?.cluster === source.cluster);
  });
}
