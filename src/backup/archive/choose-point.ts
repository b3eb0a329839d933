import { SynodError } from "../../base/errors/synod-error.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { type Catalog, type History, problemsOf } from "./catalog.ts";
import type { Chain } from "./chain.ts";
import { chooseLineage, noRestorePoint, theOnly } from "./lineage.ts";
import { isBackup, type Piece, stampOf } from "./piece.ts";

/** Two healthy archivers stamp the same write at times that differ by less than this. */
const STAMP_TOLERANCE_MS = 60_000;
/** The state for a time may lack the writes of this long before it. */
const MAX_LAG_MS = 5_000;

/** The point that a person asks for. Without a revision or a time, it is the end. */
export interface Point {
  readonly revision?: number | undefined;
  /** Milliseconds since 1970, by the archiver's clock. */
  readonly timeMs?: number | undefined;
  /** The id of a history. The point may also lie in one of its ancestors. */
  readonly cluster?: string | undefined;
  /** The cluster has written on, so the end of the archive is not its state at a later time. */
  readonly wentOn?: boolean;
}

export interface ChosenPoint extends Pick<BackupFacts, "revision" | "rules"> {
  readonly history: History;
  readonly chain: Chain;
  /** The piece that has the revision. */
  readonly goal: Piece;
  readonly warnings: readonly string[];
}

/**
 * Finds a point without reading a file. Throws `SYNOD_ERR_NO_RESTORE_POINT`, or `SYNOD_ERR_BAD_BACKUP` if the archive
 * has lost a piece that the point needs.
 */
export function choosePoint(catalog: Catalog, point: Point): ChosenPoint {
  const lineage = chooseLineage(catalog, point.cluster);
  const { cluster } = lineage.find((history) => beginsBy(history, point)) ?? (lineage.at(-1) as History);
  const history = theOnly(lineage.filter((each) => each.cluster === cluster));
  const revision = point.revision;
  const goal = revision === undefined ? pieceAtTime(lineage, history, point) : pieceWith(history, revision);
  const chosen = revision ?? goal.revision;
  const chain = history.chains.find(({ end }) => end.slot >= goal.slot) as Chain;
  const { start, end } = chain;
  if (start === undefined || goal.slot < start.slot || chosen < start.revision || chosen > end.revision)
    throw unreachable(`revision ${chosen}`, lineage, chosen, chosen > end.revision ? null : chain.missing);
  // The newest rules apply to every point, so that a restore never brings back a revoked right.
  const rules = lineage[0].facts?.rules ?? history.facts?.rules;
  const warnings = [...problemsOf(history), ...passedOver(catalog, history)];
  return { history, chain, goal, revision: chosen, rules, warnings };
}

function beginsBy({ pieces, facts }: History, { revision, timeMs = Infinity }: Point): boolean {
  if (revision !== undefined) return pieces.some((piece) => piece.revision <= revision);
  return (facts !== null && Date.parse(facts.origin.at) <= timeMs) || pieces.some(({ atMs }) => atMs <= timeMs);
}

/** Leases and users change without a new revision. So this prefers the last state that has the revision. */
function pieceWith({ chains, end }: History, revision: number): Piece {
  return (
    chains
      .flatMap(({ pieces, start }) => pieces.filter(({ slot }) => start !== undefined && slot >= start.slot))
      .findLast((piece) => piece.revision === revision) ??
    chains.flatMap(({ pieces }) => pieces).find((piece) => piece.revision >= revision) ??
    end
  );
}

/** The piece before the first one with a later stamp. Slots give the order, and stamps only say where to stop. */
function pieceAtTime(lineage: readonly History[], history: History, { timeMs, wentOn }: Point): Piece {
  const { chains, end, cluster } = history;
  if (timeMs === undefined) return end;
  const time = new Date(timeMs).toISOString();
  // A full backup takes a while, so the log has the better stamps.
  const pieces = chains.flatMap(({ pieces, start }) => pieces.filter((piece) => piece === start || !isBackup(piece)));
  const index = pieces.findIndex(({ atMs }) => atMs > timeMs);
  const [last, next] = [pieces[index - 1], pieces[index]];
  if (next === undefined) {
    const left = lineage[0]?.facts?.origin.ancestors.find((ancestor) => ancestor.cluster === cluster);
    const lacksWrites = left === undefined ? wentOn === true : left.revision > end.revision;
    if (!lacksWrites || timeMs - end.atMs <= MAX_LAG_MS) return end;
    throw unreachable(`the time ${time}`, lineage, end.revision, null);
  }
  const later = pieces.slice(index).filter(({ atMs, revision }) => atMs <= timeMs && revision !== last?.revision);
  if (later.some(({ atMs }) => next.atMs - atMs > STAMP_TOLERANCE_MS))
    throw noRestorePoint(
      `The archivers' clocks jumped or differed. ${time} may mean revision ${(last ?? next).revision} or ${later.at(-1)?.revision}. Choose with --revision.`,
    );
  const overdue = pieces.findLast(({ atMs, lateMs }) => atMs > timeMs && timeMs - (atMs - lateMs) > MAX_LAG_MS);
  if (last && overdue)
    throw noRestorePoint(
      `The archiver was behind, so ${time} may mean any revision from ${last.revision} to ${overdue.revision}. Choose with --revision.`,
    );
  const afterHole = chains.find((chain) => chain.pieces[0] === next);
  if (last && (afterHole === undefined || last.revision === next.revision || last.atMs === timeMs)) return last;
  throw unreachable(`the time ${time}`, lineage, next.revision - 1, afterHole?.missing ?? null);
}

function unreachable(what: string, lineage: readonly History[], revision: number, missing: string | null): SynodError {
  const edges = lineage
    .flatMap(({ chains }) => chains.flatMap(({ start, end }) => (start === undefined ? [] : [start, end])))
    .sort((a, b) => a.revision - b.revision);
  const nearest = [edges.findLast((edge) => edge.revision <= revision), edges.find((edge) => edge.revision > revision)]
    .filter((edge) => edge !== undefined)
    .map((edge) => `revision ${edge.revision} (${stampOf(edge)})`);
  const advice = nearest.length === 0 ? "" : ` The nearest that it can restore: ${nearest.join(" and ")}.`;
  if (missing === null) return noRestorePoint(`The archive does not cover ${what}.${advice}`);
  return new SynodError(
    "SYNOD_ERR_BAD_BACKUP",
    `The archive lacks ${missing}, so it cannot restore ${what}.${advice} Nothing was changed.`,
  );
}

/** A predecessor has later writes if it was restored to an early point, or if it ran on beside its successor. */
function passedOver({ histories }: Catalog, chosen: History): string[] {
  return (chosen.facts?.origin.ancestors ?? []).flatMap(({ cluster, revision }) =>
    histories
      .filter((history) => history.cluster === cluster && history.end.revision > revision)
      .map(
        ({ id, end }) =>
          `This history left cluster ${id} at revision ${revision}. That cluster went on to revision ${end.revision}, at ${stampOf(end)}. --cluster chooses it.`,
      ),
  );
}
