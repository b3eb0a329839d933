/** One write to the ledger: what the holder of the lock wrote, and the revision that it got. */
export interface Entry {
  readonly revision: number;
  /** The fencing token of the lock under which it was written. */
  readonly token: number;
  readonly holder: string;
  /** Counts the writes of a holder. */
  readonly number: number;
}

/** Reads `REVISION TOKEN HOLDER NUMBER`, the lines that a holder prints. Leaves out all others. */
export function acknowledgedEntries(log: string): readonly Entry[] {
  return entries(log, /^(\d+) (\d+) (\S+) (\d+)$/gm);
}

/** Reads what `synod watch ledger` prints. */
export function watchedEntries(log: string): readonly Entry[] {
  return entries(log, /^(\d+) +put +ledger +"(\d+) (\S+) (\d+)"$/gm);
}

function entries(log: string, pattern: RegExp): readonly Entry[] {
  return [...log.matchAll(pattern)].map(([, revision, token, holder = "", number]) => ({
    revision: Number(revision),
    token: Number(token),
    holder,
    number: Number(number),
  }));
}

/**
 * Describes the problem in a ledger whose entries are in watch order. Null if each write happened under the lock, once,
 * and no acknowledged one is missing.
 */
export function problemOf(ledger: readonly Entry[], acknowledged: readonly Entry[]): string | null {
  const holders = new Map<number, string>();
  const written = new Set<string>();
  let last: Entry | null = null;
  for (const entry of ledger) {
    const text = describe(entry);
    if (last !== null && entry.revision <= last.revision) return `${text} came after ${describe(last)}`;
    if (last !== null && entry.token < last.token) return `${text} was written after ${describe(last)} held the lock`;
    const holder = holders.get(entry.token) ?? entry.holder;
    if (holder !== entry.holder) return `${text} and ${holder} both held the lock with this token`;
    const write = `${entry.holder} ${entry.number}`;
    if (written.has(write)) return `${text} was written twice`;
    holders.set(entry.token, holder);
    written.add(write);
    last = entry;
  }
  const found = new Set(ledger.map(describe));
  const lost = acknowledged.find((entry) => !found.has(describe(entry)));
  return lost === undefined ? null : `${describe(lost)} was acknowledged, and is not in the ledger`;
}

function describe({ revision, token, holder, number }: Entry): string {
  return `write ${number} of ${holder} at revision ${revision} with token ${token}`;
}
