import type { OwnPermissions } from "../../api/types.ts";
import { RawClient } from "../../client/raw-client.ts";
import { byteStringOf, keyFromText } from "../../store/key.ts";
import { memberAt, type Node, whyNobody } from "./members.ts";
import { Reader, type Source } from "./reader.ts";

/** How long the viewer's permissions are cached. Stale ones reveal nothing, because members check every read. */
const PERMISSIONS_MS = 5_000;

/** The console's connection to a cluster. It opens on first use, with the credentials of this process. */
export class Inspector {
  readonly #nodes: () => readonly Node[];
  #connected: { readonly endpoints: string; readonly client: RawClient } | undefined;
  #permissions: { readonly atMs: number; readonly answer: Promise<OwnPermissions> } | undefined;

  constructor(nodes: () => readonly Node[]) {
    this.#nodes = nodes;
  }

  /** The viewer's principal, and the prefixes that it may read, as byte strings. */
  async permissions(): Promise<Pick<OwnPermissions, "principal" | "read">> {
    if (this.#permissions === undefined || performance.now() - this.#permissions.atMs > PERMISSIONS_MS)
      this.#permissions = {
        atMs: performance.now(),
        answer: Promise.any(this.#nodes().map(({ url }) => memberAt(url).permissions())),
      };
    const { principal, read } = await this.#permissions.answer.catch(({ errors }: AggregateError) => {
      this.#permissions = undefined;
      throw whyNobody(errors);
    });
    return { principal, read: read.map((prefix) => byteStringOf(keyFromText(prefix))) };
  }

  async reader(signal: AbortSignal): Promise<Reader> {
    const { read } = await this.permissions();
    signal.throwIfAborted();
    const reader = new Reader(this.#source(), read, signal);
    await reader.confirm();
    return reader;
  }

  async close(): Promise<void> {
    await this.#connected?.client.calls.close();
  }

  /** The client for reads. It is replaced when the members change, because a client's endpoints are fixed. */
  #source(): Source {
    const endpoints = this.#nodes()
      .map(({ url }) => url)
      .join();
    if (this.#connected?.endpoints !== endpoints) {
      void this.close();
      this.#connected = { endpoints, client: new RawClient({ endpoints: [endpoints] }) };
      // Silence the client's warnings, because the console's page already shows an outage.
      this.#connected.client.calls.events.on("warning", () => {});
    }
    return this.#connected.client;
  }
}
