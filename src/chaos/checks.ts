import { checkHistory } from "../simulation/linearizability/checker.ts";
import { isAcknowledgedWrite, type Operation } from "../simulation/linearizability/operation.ts";

export const LOCK = "lock";
/** Only the holder of the lock may write this key. Its values begin with the fencing token and the holder. */
export const GUARDED_KEY = "guarded";
const MAX_EXAMPLES = 10;

/** One change of a key. The value of a deletion is null. */
export interface Change {
  readonly revision: number;
  readonly key: string;
  readonly value: string | null;
}

export interface Evidence {
  readonly operations: readonly Operation[];
  /** The changes that a watch delivered during the faults. */
  readonly watched: readonly Change[];
  /** The changes that the cluster has after the faults, or why they could not be read. */
  readonly history: readonly Change[] | string;
}

export interface Check {
  /** Null if the check is undecided. */
  readonly violations: number | null;
  /** The first violations, or why the check is undecided. */
  readonly details: readonly string[];
}

export const CLAIMS = {
  durable: "Every acknowledged write is in the cluster's history.",
  linearizable: "All answers fit one order in time, as from a single copy of the data.",
  once: "No write took effect twice, or although it was refused.",
  watch: "The watch delivered each change once, and in order.",
  lock: "Only the holder of the lock wrote under it.",
};

export type Checks = Readonly<Record<keyof typeof CLAIMS, Check>>;

export function checkAll({ operations, watched, history }: Evidence): Checks {
  const against = (find: (changes: readonly Change[]) => readonly string[]): Check =>
    typeof history === "string" ? undecided(history) : found(find(history));
  const wasLocked = watched.some(({ key }) => key === GUARDED_KEY);
  return {
    durable: against((changes) => lostWrites(operations, changes)),
    linearizable: linearizability(operations),
    once: against((changes) => surplusWrites(operations, changes)),
    watch: against((changes) => [...disorder(watched), ...firstDifference(watched, changes)]),
    lock: wasLocked
      ? against((changes) => [...unguardedWrites(changes), ...sharedTokens(changes)])
      : undecided("No client wrote under the lock."),
  };
}

const found = (all: readonly string[]): Check => ({ violations: all.length, details: all.slice(0, MAX_EXAMPLES) });
const undecided = (why: string): Check => ({ violations: null, details: [why] });

function describe(change: Change | undefined): string {
  if (change === undefined) return "nothing";
  const { key, value, revision } = change;
  return `${value === null ? `delete ${key}` : `put ${key} "${value}"`} at revision ${revision}`;
}

function lostWrites(operations: readonly Operation[], history: readonly Change[]): readonly string[] {
  const kept = new Set(history.map(describe));
  return operations
    .filter(isAcknowledgedWrite)
    .map((it) => describe({ key: it.key, value: "value" in it ? it.value : null, revision: it.result.revision }))
    .filter((write) => !kept.has(write));
}

export function linearizability(operations: readonly Operation[]): Check {
  const checked = checkHistory(operations);
  if (checked.verdict === "ok") return found([]);
  if (checked.verdict === "undecided") return undecided(checked.reason);
  return found(
    checked.violations.map(({ key = "all keys", reason, operations: shown }) =>
      [`${key}: ${reason}`, ...shown.map((it) => JSON.stringify(it))].join("\n"),
    ),
  );
}

/** Finds writes that were applied twice, or applied although refused. Each write is recognized by its unique value. */
function surplusWrites(operations: readonly Operation[], history: readonly Change[]): readonly string[] {
  const refused = operations.filter((it) => it.outcome !== "unknown" && !isAcknowledgedWrite(it));
  const spent = new Set(refused.flatMap((it) => ("value" in it ? it.value : [])));
  const surplus: string[] = [];
  for (const change of history) {
    if (change.value === null || isContender(change)) continue;
    if (spent.has(change.value)) surplus.push(describe(change));
    spent.add(change.value);
  }
  return surplus;
}

function disorder(watched: readonly Change[]): readonly string[] {
  const late = watched.filter(({ revision }, index) => revision < (watched[index - 1]?.revision ?? 0));
  return late.map((change) => `The watch delivered ${describe(change)} after a later change.`);
}

function firstDifference(watched: readonly Change[], history: readonly Change[]): readonly string[] {
  for (let index = 0; index < Math.max(watched.length, history.length); index++) {
    const [got, kept] = [describe(watched[index]), describe(history[index])];
    if (got !== kept) return [`The watch delivered ${got}, but the history has ${kept}.`];
  }
  return [];
}

/**
 * Finds changes of `GUARDED_KEY` by anybody but the lock's holder. The oldest contender holds the lock, and the
 * revision of its key is its token (rule 23, fencing tokens).
 */
function unguardedWrites(history: readonly Change[]): readonly string[] {
  const queue = new Map<string, number>();
  const unguarded: string[] = [];
  for (const change of history) {
    const { key, value, revision } = change;
    const [holder] = queue.values();
    if (value === null) queue.delete(key);
    else if (isContender(change)) queue.getOrInsert(key, revision);
    else if (key === GUARDED_KEY && Number.parseInt(value) !== holder)
      unguarded.push(`${describe(change)}, while ${holder === undefined ? "nobody" : `token ${holder}`} held the lock`);
  }
  return unguarded;
}

function sharedTokens(history: readonly Change[]): readonly string[] {
  const holders = new Map<string, string>();
  return history.flatMap((change) => {
    if (change.key !== GUARDED_KEY || change.value === null) return [];
    const [token = "", holder = ""] = change.value.split(" ");
    return holders.getOrInsert(token, holder) === holder ? [] : `${describe(change)}, with the token of another holder`;
  });
}

const isContender = ({ key }: Change): boolean => key.startsWith(`${LOCK}/`);
