import { randomUUID } from "node:crypto";
import { simulate } from "../../../src/replica/simulate/index.ts";
import { type Bank, bank, checkAndTransfer, commands, invariant, move, noting } from "./bank.ts";

interface Mistake {
  /** Each call makes new variables, as a new process does. */
  readonly load: () => typeof bank;
  readonly says: RegExp;
  readonly commands?: typeof checkAndTransfer;
}

const calling = (name: string, note: () => unknown): Mistake => ({
  load: () => noting(note),
  says: new RegExp(`state\\.note was .*\nLikely mistake: apply calls ${name}\\(\\),`),
});
const outside = (field: string, load: Mistake["load"]): Mistake => ({
  load,
  says: new RegExp(`First ${field} was .*\nLikely mistake: .* outside the state`),
});
const crashing = (says: RegExp, crash: (state: Bank) => unknown): Mistake => ({
  load: () => noting((state, { amount }) => amount % 2 === 0 && crash(state)),
  says,
});
const restoring = (says: RegExp, restore: (saved: Bank) => Bank): Mistake => ({
  load: () => ({ ...bank, snapshots: { save: (state) => [state], restore: ([saved]) => restore(saved as Bank) } }),
  says,
});

export const MISTAKES: Readonly<Record<string, Mistake>> = {
  "Date.now()": calling("Date.now", () => Date.now()),
  "the current year": calling("new Date", () => new Date().getUTCFullYear()),
  "a rare Math.random()": calling("Math.random", () => Math.random() < 0.02),
  "an imported randomUUID()": calling("crypto.randomUUID", () => randomUUID()),
  "the time in a result": { load: () => ({ ...bank, apply: () => ({ at: Date.now() }) }), says: /result\.at was/ },

  "a field that a snapshot lacks": restoring(
    /state\.transfers is 1 before a snapshot, and 0 after.*\n.*leaves out/,
    (saved) => ({ ...saved, transfers: 0 }),
  ),
  "an entry that a snapshot lacks": restoring(/state\.accounts\.get\('cy'\) is 100 .* missing after/, (saved) => ({
    ...saved,
    accounts: new Map([...saved.accounts].slice(0, 2)),
  })),
  "a Map in JSON": restoring(/state\.accounts is Map.* \{\} after/, (saved) => JSON.parse(JSON.stringify(saved))),
  "another order after a snapshot": restoring(/state\.accounts is in the order/, (saved) => ({
    ...saved,
    accounts: new Map([...saved.accounts].reverse()),
  })),
  "a restore that throws": restoring(/A snapshot failed with .*JSON/, () => JSON.parse("{")),

  "a counter outside the state": outside("state.note", (next = 0) => noting(() => next++)),
  "such a counter beside a harmless clock": outside("state.note", (next = 0) => noting(() => (Date.now(), next++))),
  "a set of known commands outside the state": outside("the outcome", (known = new Set<number>()) =>
    noting((_, { amount }) => {
      if (known.has(amount)) throw new Error("a duplicate");
      known.add(amount);
    }),
  ),
  "a variable that another command sets": outside("state.note", (fee = 0) =>
    noting((_, { amount }) => (amount % 2 === 0 ? (fee = amount) : fee)),
  ),
  "a variable that only a query reads": outside("result", (last = 0) => ({
    ...noting((_, { amount }) => void (last = amount)),
    queries: { balance: () => 0, total: () => last },
  })),
  "a stale cache in apply": outside("state.accounts", (cached?: number) => ({
    ...bank,
    apply: (state) => (state.transfers += cached ??= state.accounts.size),
  })),
  "a stale cache in a query": outside("state.transfers", (cached?: number) => ({
    ...bank,
    queries: { balance: () => 0, total: (state) => (cached ??= state.transfers) },
  })),

  "an overdraft from a read and a write": {
    load: () => ({ ...bank, apply: move }),
    commands: checkAndTransfer,
    says: /state\.accounts\.get.*a read followed by a write.*(client \d+) asks balance.* executes .*\1 executes/s,
  },
  "an overdraft of one account that never refills": {
    load: () => ({ ...bank, apply: move }),
    async commands({ query, execute }) {
      if ((await query.balance("ada")) >= 60) await execute({ from: "ada", to: "bob", amount: 60 });
    },
    says: /from 40 to -20.*a read followed by a write\. query\.balance answered 100, but that had become 40/s,
  },
  "an overdraft without any check": { load: () => ({ ...bank, apply: move }), says: /apply must reject/ },

  "a misspelt field in some commands": crashing(/reading 'size'/, (state) => Reflect.get(state, "acounts").size),
  "a clone of a draft in some commands": crashing(/DataCloneError.*use clone\(value\)/, (state) =>
    structuredClone(state.accounts),
  ),
  "an inherited name": crashing(/built-ins/, (state) => Object.assign(state.constructor, { ada: 1 })),
  "one object in two places": {
    load: () => noting((state) => state.accounts),
    says: /state\.accounts and state\.note are the same object/,
  },
  "a Map that is used as an object": crashing(/on proxy/, (state) => Object.assign(state.accounts, { ada: 1 })),

  "a class in the state": { load: () => noting(() => new URL("http://a")), says: /state\.note is not plain data/ },
  "a promise from apply": { load: () => ({ ...bank, apply: () => Promise.reject(new Error()) }), says: /synchronous/ },
  "a reducer": { load: () => ({ ...bank, apply: (state) => ({ ...state, transfers: 1 }) }), says: /a new state/ },
};

export function search(mistake: Mistake, seed: number): Promise<unknown> {
  return simulate(mistake.load(), { commands: mistake.commands ?? commands, invariant, seed });
}
