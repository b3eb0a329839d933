import { SynodError } from "../../base/errors/synod-error.ts";
import type { BackupFacts } from "../../api/backup-format.ts";
import { readFactsOnly } from "../files/backup-reader.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { type Chain, findContradiction, linkChains } from "./chain.ts";
import { isBackup, parsePiece, type Piece, type Position } from "./piece.ts";
import { PieceTable } from "./piece-table.ts";

const MAX_OTHERS = 10_000;

/** The pieces of one branch of one cluster. */
export interface History extends Pick<Piece, "cluster" | "branch"> {
  /** The value for `--cluster`. It includes the branch if the cluster has several. */
  readonly id: string;
  readonly chains: readonly Chain[];
  /** All of its files, in no order. */
  readonly pieces: readonly Piece[];
  readonly end: Piece;
  /** The header of its newest full backup that has a readable one. */
  readonly facts: BackupFacts | null;
  /** One message for each newer full backup. */
  readonly unreadable: readonly string[];
}

export interface Catalog {
  readonly store: BackupStore;
  /** Ancestors come before their descendants. */
  readonly histories: readonly History[];
  /** Up to `MAX_OTHERS` names that no archiver of this release wrote. */
  readonly others: readonly string[];
}

/** Lists an archive, and reads one header of each history. Throws any error from the store. */
export async function readCatalog(store: BackupStore): Promise<Catalog> {
  const first = await listOnce(store, []).then((catalog) =>
    catalog.histories.some(hasLoss) ? catalog.histories.map(({ end }) => end) : catalog,
  );
  // A listing is no snapshot: it may show a new piece without the one before it. A second one has all up to that piece.
  return Array.isArray(first) ? listOnce(store, first) : first;
}

function hasLoss({ chains }: History): boolean {
  return chains.some(({ missing }) => missing !== null);
}

/** Leaves out the pieces after `ends`. */
async function listOnce(store: BackupStore, ends: readonly Piece[]): Promise<Catalog> {
  const isLater = ({ cluster, branch, slot }: Piece): boolean =>
    ends.some((end) => slot > end.slot && cluster === end.cluster && branch === end.branch);
  const [all, others]: [Piece[], string[]] = [[], []];
  const table = new PieceTable();
  for await (const name of store.list()) {
    const piece = parsePiece(name);
    if (piece === null && others.length < MAX_OTHERS) others.push(name);
    if (piece !== null && !isLater(piece)) all.push(table.pack(piece));
  }
  const histories: History[] = [];
  for (const [cluster, ofCluster] of Map.groupBy(all, (piece) => piece.cluster)) {
    const branches = Map.groupBy(ofCluster, (piece) => piece.branch);
    for (const [branch, pieces] of branches) {
      const id = branches.size > 1 ? `${cluster}.${branch}` : cluster;
      const chains = linkChains(pieces);
      const { end } = chains.at(-1) as Chain;
      histories.push({ id, cluster, branch, pieces, chains, end, ...(await readNewestFacts(store, chains)) });
    }
  }
  histories.sort((a, b) => ancestorsOf(a).length - ancestorsOf(b).length || a.branch - b.branch);
  return { store, histories, others: others.sort() };
}

async function readNewestFacts(store: BackupStore, chains: readonly Chain[]) {
  const unreadable: string[] = [];
  for (const backup of chains.flatMap(({ pieces }) => pieces.filter(isBackup)).reverse()) {
    const facts = await orDamage(store, backup, store.read(backup.name, readFactsOnly));
    if (typeof facts !== "string") return { facts, unreadable };
    unreadable.push(facts);
  }
  return { facts: null, unreadable };
}

/** The result of `read`, or a message that names the damaged piece. A store that fails proves no damage, and throws. */
export function orDamage<T>(store: BackupStore, piece: Piece, read: Promise<T>): Promise<T | string> {
  return read.catch((error: unknown) => {
    if (!(error instanceof SynodError) || error.code !== "SYNOD_ERR_BAD_BACKUP") throw error;
    return `${store.locate(piece.name)}: ${error.message}`;
  });
}

/** The ids of the clusters that its state came from. The predecessor comes first. */
export function ancestorsOf({ facts }: History): string[] {
  return facts?.origin.ancestors.map(({ cluster }) => cluster) ?? [];
}

/** One message for each piece that is known to be missing, damaged or contradicted without a replay. */
export function problemsOf({ id, chains, unreadable }: History): string[] {
  const contradiction = findContradiction(chains)?.map(({ name }) => name);
  return [
    ...chains.flatMap(({ missing }) => (missing === null ? [] : [`The archive lacks ${missing} of cluster ${id}.`])),
    ...(contradiction === undefined ? [] : [`${contradiction.join(" contradicts ")}.`]),
    ...unreadable,
  ];
}

/** Where an archiver goes on. */
export interface ChainEnd extends Pick<BackupFacts, "rules"> {
  readonly branch: number;
  readonly end: Position;
  /** The newest full backup. Null if `end` cannot be restored from it. */
  readonly backup: Piece | null;
  /** The size and the number of the segments after it. */
  readonly logBytes: number;
  readonly segments: number;
}

/** The end of the cluster's newest branch. Null if the archive has nothing of that cluster. */
export function chainEnd({ histories }: Catalog, cluster: string): ChainEnd | null {
  const [history] = histories.filter((each) => each.cluster === cluster).sort((a, b) => b.branch - a.branch);
  if (history === undefined) return null;
  const { branch, chains, facts, unreadable } = history;
  const end = parsePiece(history.end.name) as Piece;
  const { pieces } = chains.at(-1) as Chain;
  const backup = unreadable.length === 0 ? (pieces.findLast(isBackup) ?? null) : null;
  const log = pieces.filter(({ slot }) => slot > (backup?.slot ?? 0));
  const logBytes = log.reduce((sum, { bytes }) => sum + bytes, 0);
  return { branch, end, backup, rules: facts?.rules, logBytes, segments: log.length };
}
