import type { ClientConnection } from "../../src/client/connection.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeCommand } from "../../src/state/commands.ts";
import { ALL_KEYS, oneKey } from "../../src/state/key-range.ts";
import { NO_LEASE } from "../../src/state/records.ts";
import type { Transaction } from "../../src/state/transactions/transaction.ts";
import { newValue } from "./payload.ts";
import type { LoadClient } from "./run.ts";

const LEASE_MS = 100_000;
const PAGE = { type: "range", ...ALL_KEYS, revision: 0, limit: 1_000 } as const;

/** Changes a key of its own if it is as this client left it. Otherwise reads it, to succeed the next time. */
export class Transactor implements LoadClient {
  readonly #connection: ClientConnection;
  readonly #key: Uint8Array;
  readonly #value = newValue();
  #revision = 0;

  constructor(connection: ClientConnection, index: number) {
    this.#connection = connection;
    this.#key = new TextEncoder().encode(`t${String(index).padStart(7, "0")}`);
  }

  start(done: (failure: string | null) => void): void {
    const command = encodeCommand({ type: "transaction", transaction: this.#transaction(), retry: { kind: "none" } });
    this.#connection.write(command, (outcome) => {
      if (outcome instanceof SynodError) return done(outcome.message);
      if (outcome.type !== "transaction") return done(`unexpected outcome ${outcome.type}`);
      const [result] = outcome.results;
      this.#revision = result?.type === "range" ? (result.items[0]?.modRevision ?? 0) : outcome.revision;
      done(null);
    });
  }

  #transaction(): Transaction {
    const range = oneKey(this.#key);
    return {
      compares: [{ ...range, target: "modRevision", relation: "equal", operand: this.#revision }],
      success: [{ type: "put", key: this.#key, value: this.#value, lease: NO_LEASE, returnPrevious: false }],
      failure: [{ type: "range", ...range, revision: 0, limit: 0 }],
    };
  }
}

/** Renews a lease of its own. */
export class Renewer implements LoadClient {
  readonly #connection: ClientConnection;
  readonly #renewal: Uint8Array;

  static grant(connection: ClientConnection): Promise<Renewer> {
    const id = BigInt.asIntN(64, crypto.getRandomValues(new BigUint64Array(1))[0] as bigint);
    const grant = encodeCommand({ type: "grantLease", id, ttlMs: LEASE_MS, nonce: 0, retry: { kind: "none" } });
    return new Promise((resolve, reject) => {
      connection.write(grant, (outcome) => {
        if (outcome instanceof SynodError) reject(outcome);
        else resolve(new Renewer(connection, encodeCommand({ type: "renewLease", id })));
      });
    });
  }

  private constructor(connection: ClientConnection, renewal: Uint8Array) {
    this.#connection = connection;
    this.#renewal = renewal;
  }

  start(done: (failure: string | null) => void): void {
    this.#connection.write(this.#renewal, (outcome) => {
      if (outcome instanceof SynodError) return done(outcome.message);
      done(outcome.type === "leaseRenewed" ? null : `unexpected outcome ${outcome.type}`);
    });
  }
}

/** Reads a page of keys with the total count. */
export class PageReader implements LoadClient {
  readonly #connection: ClientConnection;

  constructor(connection: ClientConnection) {
    this.#connection = connection;
  }

  start(done: (failure: string | null) => void): void {
    this.#connection.read(PAGE, "linearizable", (outcome) => {
      if (outcome instanceof SynodError) return done(outcome.message);
      done(outcome.type === "range" && outcome.items.length === PAGE.limit ? null : "the page is not full");
    });
  }
}
