export interface Transfer {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}
export type Balances = Readonly<Record<string, number>>;
export type Outcome =
  | { readonly is: "read"; readonly balances: Balances }
  | { readonly is: "done"; readonly transfer: Transfer; readonly receipt: number }
  | { readonly is: "rejected" | "unknown" | "failed"; readonly transfer: Transfer };
export type Operation = Outcome & { readonly startMs: number; readonly endMs: number };

/**
 * Throws unless the history is linearizable. The final ledger gives the order of the transfers. Each other operation
 * takes the earliest state that explains it, and that is not before one which was seen before it began.
 */
export function checkBank(history: readonly Operation[], ledger: readonly Transfer[]): void {
  const states: Balances[] = [{ ada: 100 }];
  for (const { from, to, amount } of ledger) {
    const next = { ...states.at(-1) };
    if ((next[from] = (next[from] ?? 0) - amount) < 0) throw new Error("The ledger has an overdraft.");
    next[to] = (next[to] ?? 0) + amount;
    states.push(next);
  }
  const placed: { at: number; endMs: number }[] = [];
  let explained = 0;
  for (const operation of history.toSorted((a, b) => a.startMs - b.startMs)) {
    const floor = placed.reduce((most, { at, endMs }) => (endMs < operation.startMs ? Math.max(most, at) : most), 0);
    const first = (fits: (state: Balances) => boolean): number =>
      states.findIndex((state, at) => at >= floor && fits(state));
    let at: number;
    if (operation.is === "read") at = first((state) => JSON.stringify(state) === JSON.stringify(operation.balances));
    else if (operation.is === "rejected")
      at = first((state) => (state[operation.transfer.from] ?? 0) < operation.transfer.amount);
    else {
      at = 1 + ledger.findIndex(({ id }) => id === operation.transfer.id);
      if (operation.is === "failed" || (operation.is === "unknown" && at === 0)) continue;
      if (at <= floor || (operation.is === "done" && at !== operation.receipt)) at = -1;
      explained += 1;
    }
    if (at < 0) throw new Error(`No order explains ${JSON.stringify(operation)}.`);
    if (operation.is !== "unknown") placed.push({ at, endMs: operation.endMs });
  }
  if (explained !== ledger.length) throw new Error("The ledger has a transfer twice, or one that failed.");
}
