import { SynodError } from "../../base/errors/synod-error.ts";
import { isEmptyArchive, openStore } from "../archive/backup-location.ts";
import { type Catalog, type Timeline, readCatalog, unreadableIn } from "../archive/catalog.ts";
import { candidatesOf, describeTimeline, leftOutBy, standingOf } from "../archive/choose-timeline.ts";
import { choosePoint, hasOptions, type Point } from "../archive/choose-point.ts";

/**
 * Guards against a stale `spec.restoreFrom`, which still names the point or the file of an earlier restore. Restoring
 * that again would lose all that the cluster has archived since, and a job cannot ask anyone to confirm.
 *
 * Throws `SYNOD_ERR_ALREADY_BOOTSTRAPPED` if the restore would leave out a timeline of the cluster's own `archive`. An
 * empty `point` means that the source is outside that archive. Also throws any error from the store.
 */
export async function refuseStaleRestore(archive: string, point: Point): Promise<void> {
  if (await isEmptyArchive(archive)) return;
  const catalog = await readCatalog(await openStore(archive));
  const source = hasOptions(point) ? (await choosePoint(catalog, point)).timeline : null;
  const leftOut = leftOutBy(catalog, source).at(-1);
  if (leftOut === undefined) return;
  if (source && point.cluster?.startsWith(source.cluster) && mayOverrule(catalog, source)) return;
  const given = source === null ? "a source outside the archive" : `cluster ${await describeTimeline(catalog, source)}`;
  // With several candidate timelines, advise setting `cluster`, because a restore refuses to choose between them.
  const id = candidatesOf(catalog).length === 1 ? "remove cluster" : `set cluster to ${leftOut.id}`;
  const sentences = [
    `spec.restoreFrom names ${given}. That would leave out cluster ${await describeTimeline(catalog, leftOut)}.`,
    ...unreadableIn(catalog).slice(0, 1),
    "Nothing was changed. Unless the second one is a drill, restore it instead:",
    `give spec.restoreFrom the place of spec.backup, remove path, revision and time, and ${id}.`,
  ];
  throw new SynodError("SYNOD_ERR_ALREADY_BOOTSTRAPPED", sentences.join(" "));
}

/**
 * Whether the user may have set `spec.restoreFrom.cluster` to `source` on purpose, for example to ignore a later test
 * restore. The field counts as stale if the user has since replaced that cluster, or if an earlier restore has used its
 * id.
 */
function mayOverrule(catalog: Catalog, source: Timeline): boolean {
  const ancestors = source.facts?.origin.ancestors.map(({ cluster }) => cluster) ?? [];
  const mayBeLater = (each: Timeline): boolean => each !== source && !ancestors.includes(each.cluster);
  return catalog.timelines.filter(mayBeLater).every((each) => {
    // Refuse if this timeline has replaced `source`, or has no readable backup header to tell how it began.
    if (each.facts === null || standingOf(catalog, each).pruned.includes(source)) return false;
    const seen = each.facts.origin.archive;
    return seen?.byClusterId !== true || seen.ends[0]?.cluster !== source.cluster;
  });
}
