import { defineMachine } from "../../../src/replica/index.ts";
import type { SimulatedClient } from "../../../src/replica/simulate/index.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";

export interface Transfer {
  from: string;
  to: string;
  amount: number;
}

const initial = {
  accounts: new Map(["ada", "bob", "cy"].map((name) => [name, 100])),
  transfers: 0,
  note: null as unknown,
};
export type Bank = typeof initial;

const balance = (state: Bank, name: string): number => state.accounts.get(name) ?? 0;
const total = (state: Bank): number => [...state.accounts.values()].reduce((sum, each) => sum + each);

/** Moves the money, whether it is there or not. */
export function move(state: Bank, { from, to, amount }: Transfer): number {
  state.accounts.set(from, balance(state, from) - amount);
  state.accounts.set(to, balance(state, to) + amount);
  return ++state.transfers;
}

export const bank = defineMachine({
  initial,
  apply(state, transfer: Transfer): unknown {
    if (balance(state, transfer.from) < transfer.amount) throw new Error("too little money");
    return move(state, transfer);
  },
  queries: { balance, total },
});

export type Client = SimulatedClient<Transfer, unknown, NonNullable<typeof bank.queries>>;

export function commands({ pick, integer }: Pick<Client, "pick" | "integer">): Transfer {
  const names = [...initial.accounts.keys()];
  return { from: pick(names), to: pick(names), amount: integer(1, 100) };
}

export async function checkAndTransfer(client: Client): Promise<void> {
  const transfer = commands(client);
  if ((await client.query.balance(transfer.from)) >= transfer.amount) await client.execute(transfer);
}

export function invariant(state: Bank): boolean {
  return total(state) === 300 && [...state.accounts.values()].every((each) => each >= 0);
}

/** The bank, with one more step after each transfer. */
export function noting(note: typeof bank.apply): typeof bank {
  return {
    ...bank,
    apply(state, transfer, context) {
      bank.apply(state, transfer, context);
      state.note = note(state, transfer, context);
    },
  };
}

export async function failureOf(simulation: Promise<unknown>): Promise<SynodError> {
  const outcome = await simulation.catch((error: unknown) => error);
  if (outcome instanceof SynodError) return outcome;
  throw new Error(`The simulation did not fail with a code: ${JSON.stringify(outcome)}`, { cause: outcome });
}
