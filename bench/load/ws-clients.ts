import type { ClientConnection } from "../../src/client/connection.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeCommand } from "../../src/state/commands.ts";
import { openConnections } from "./connections.ts";
import { PageReader, Renewer, Transactor } from "./coordination-clients.ts";
import type { LoadJob } from "./job.ts";
import type { Ledger } from "./ledger.ts";
import { KEY_BYTES, type KeyDraw, keyName, newValue, writeKey, writeStamp } from "./payload.ts";
import type { LoadClient } from "./run.ts";
import { VALUE_BYTES } from "../workloads.ts";
import { getQuery } from "../../src/state/queries.ts";

const READ_KEY = getQuery(new TextEncoder().encode(keyName(0)));

/** Distributes the clients over connections with synod's client protocol. */
export async function openWsClients(
  job: LoadJob,
  ledger: Ledger,
  keys: KeyDraw,
): Promise<{ clients: LoadClient[]; close(): void }> {
  const connections = await openConnections(job.urls, job.connections);
  const create: Record<
    LoadJob["op"],
    (connection: ClientConnection, index: number) => LoadClient | Promise<LoadClient>
  > = {
    put: (connection) => new WsWriter(connection, ledger, keys),
    read: (connection) => new WsReader(connection),
    transaction: (connection, index) => new Transactor(connection, index),
    renew: (connection) => Renewer.grant(connection),
    page: (connection) => new PageReader(connection),
  };
  const clients = Array.from({ length: job.clients }, (_, index) =>
    create[job.op](connections[index % connections.length] as ClientConnection, index),
  );
  return { clients: await Promise.all(clients), close: () => connections.forEach((connection) => connection.retire()) };
}

/** Reuses the bytes of one command, and changes only key and stamp. The connection copies them. */
class WsWriter implements LoadClient {
  readonly #connection: ClientConnection;
  readonly #ledger: Ledger;
  readonly #keys: KeyDraw;
  readonly #command: Uint8Array;

  constructor(connection: ClientConnection, ledger: Ledger, keys: KeyDraw) {
    this.#connection = connection;
    this.#ledger = ledger;
    this.#keys = keys;
    const key = new TextEncoder().encode(keyName(0));
    this.#command = encodeCommand({ type: "put", key, value: newValue(), prevRevision: null, retry: { kind: "none" } });
  }

  start(done: (failure: string | null) => void): void {
    const key = this.#keys.next();
    const stamp = this.#ledger.nextStamp();
    const valueAt = this.#command.length - VALUE_BYTES;
    writeKey(this.#command, valueAt - KEY_BYTES, key);
    writeStamp(this.#command, valueAt, stamp);
    this.#connection.write(this.#command, (outcome) => {
      if (outcome instanceof SynodError) {
        if (outcome.kind.outcomeUnknown) this.#ledger.unknown();
        return done(outcome.message);
      }
      if (outcome.type !== "written") return done(`unexpected outcome ${outcome.type}`);
      this.#ledger.acknowledged(key, stamp, outcome.revision);
      done(null);
    });
  }
}

class WsReader implements LoadClient {
  readonly #connection: ClientConnection;

  constructor(connection: ClientConnection) {
    this.#connection = connection;
  }

  start(done: (failure: string | null) => void): void {
    this.#connection.read(READ_KEY, "linearizable", (outcome) => {
      if (outcome instanceof SynodError) return done(outcome.message);
      const found = outcome.type === "range" && outcome.items[0]?.value.length === VALUE_BYTES;
      done(found ? null : "the key was not found");
    });
  }
}
