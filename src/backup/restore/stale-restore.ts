import { SynodError } from "../../base/errors/synod-error.ts";
import { isEmptyArchive, openStore } from "../archive/backup-location.ts";
import { type History, historyOf, readCatalog } from "../archive/catalog.ts";
import { candidatesOf } from "../archive/choose-history.ts";
import { choosePoint, hasOptions, type Point } from "../archive/choose-point.ts";

/**
 * A manifest can still name the point or the file of an earlier restore. To restore that again would leave out all that
 * the cluster has archived since, and nobody is there to ask.
 *
 * So this throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if a cluster in the own `archive` began because somebody named the
 * same point. An empty point means a source outside that archive, which must then have no cluster. Also throws any
 * error from the store.
 */
export async function refuseStaleRestore(archive: string, point: Point): Promise<void> {
  if (await isEmptyArchive(archive)) return;
  const catalog = await readCatalog(await openStore(archive));
  const chosen = hasOptions(point) ? await choosePoint(catalog, point) : null;
  // The end of a history moves if its cluster runs on. So an id stays used up for as long as it has a successor.
  const isAnyEnd =
    chosen && (point.revision ?? point.timeMs) === undefined && !candidatesOf(catalog).includes(chosen.history);
  const beganThere = ({ facts }: History): boolean => {
    const { archive: seen, revision } = facts?.origin ?? {};
    const source = seen?.withOptions === true && seen.ends[0] && historyOf(catalog, seen.ends[0]);
    return source === chosen?.history && (isAnyEnd || revision === chosen?.revision);
  };
  const later = catalog.histories.findLast((history) => chosen === null || beganThere(history));
  if (later === undefined) return;
  throw new SynodError(
    "SYNOD_ERR_ALREADY_BOOTSTRAPPED",
    `This restore would leave out the cluster ${later.id}, which spec.backup has archived up to revision ` +
      `${later.end.revision}. Nothing was changed. To restore that one, give spec.restoreFrom the place of ` +
      "spec.backup, without path, revision, time and cluster.",
  );
}
