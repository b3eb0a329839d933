import { SynodError } from "../../base/errors/synod-error.ts";
import { ancestorsOf, type Catalog, type History } from "./catalog.ts";
import { stampOf } from "./piece.ts";

/**
 * The history that `id` names, or else the only one without a descendant. Its ancestors follow, from the predecessor
 * on. Throws `SYNOD_ERR_NO_RESTORE_POINT`.
 */
export function chooseLineage({ store, histories, others }: Catalog, id?: string): [History, ...History[]] {
  if (histories.length === 0) {
    const instead = `has nothing that an archiver of this release wrote, but it has ${others[0]}. Name a backup or an archive`;
    throw noRestorePoint(`${store.locate("")} ${others.length === 0 ? "is empty" : instead}.`);
  }
  const named = histories.filter(({ cluster, branch }) => id === cluster || id === `${cluster}.${branch}`);
  if (id !== undefined && named.length === 0) throw askForId(`The archive has nothing of cluster ${id}.`, histories);
  const newest = theOnly(id === undefined ? withoutDescendants(histories) : named);
  return [newest, ...ancestorsOf(newest).flatMap((ancestor) => histories.filter((each) => each.cluster === ancestor))];
}

/** Throws `SYNOD_ERR_NO_RESTORE_POINT` if there is a choice. */
export function theOnly(histories: readonly History[]): History {
  if (histories.length === 1) return histories[0] as History;
  throw askForId("The archive has several histories, and none of them continues the others.", histories);
}

function withoutDescendants(histories: readonly History[]): History[] {
  const candidates = histories.filter((history) => !isUnused(history));
  // Unused clusters all have the same keys: none.
  if (candidates.length === 0) return histories.slice(-1);
  const ancestors = new Set(candidates.flatMap(ancestorsOf));
  return candidates.filter(({ cluster }) => !ancestors.has(cluster));
}

/** A lost cluster may be created again without its data, for example by a GitOps tool. */
function isUnused({ facts, pieces, end }: History): boolean {
  if (facts === null || facts.origin.how === "founded") return end.revision === 1;
  return facts.origin.revision === 1 && facts.keys === 0 && pieces.every(({ revision }) => revision === end.revision);
}

function askForId(why: string, histories: readonly History[]): SynodError {
  const choices = histories.map(({ id, end }) => `${id} (up to revision ${end.revision}, at ${stampOf(end)})`);
  return noRestorePoint(`${why} Choose one with --cluster: ${choices.join(", ")}.`);
}

export function noRestorePoint(why: string): SynodError {
  return new SynodError("SYNOD_ERR_NO_RESTORE_POINT", `${why} Nothing was changed.`);
}
