import { SynodError } from "../../base/errors/synod-error.ts";
import { isEmptyArchive, openStore } from "../archive/backup-location.ts";
import { historyOf, readCatalog } from "../archive/catalog.ts";
import { candidatesOf } from "../archive/choose-history.ts";
import { choosePoint, hasOptions, type Point } from "../archive/choose-point.ts";

/**
 * A manifest can still name the point or the file of an earlier restore. To restore that again would leave out all that
 * the cluster has archived since, and nobody is there to ask.
 *
 * So this throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the history at `point` has a successor in the cluster's own
 * `archive`. That may be a drill, so an id still counts unless somebody has named that history before. An empty point
 * means a source outside that archive, which must then have no cluster. Also throws any error from the store.
 */
export async function refuseStaleRestore(archive: string, point: Point): Promise<void> {
  if (await isEmptyArchive(archive)) return;
  const catalog = await readCatalog(await openStore(archive));
  const chosen = hasOptions(point) ? (await choosePoint(catalog, point)).history : null;
  const candidates = candidatesOf(catalog);
  const wasNamed = catalog.histories.some(({ facts }) => {
    const seen = facts?.origin.archive;
    return seen?.withOptions === true && seen.ends[0] && historyOf(catalog, seen.ends[0]) === chosen;
  });
  if (chosen && (candidates.includes(chosen) || (point.cluster?.startsWith(chosen.cluster) && !wasNamed))) return;
  const later = candidates.at(-1);
  if (later === undefined) return;
  throw new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `This restore would leave out the cluster ${later.id}, which spec.backup has archived up to revision ` +
      `${later.end.revision}. Nothing was changed. To restore that one, give spec.restoreFrom the place of ` +
      "spec.backup, without path, revision, time and cluster.",
  );
}
