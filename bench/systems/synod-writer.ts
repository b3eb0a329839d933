import { ClientConnection } from "../../src/client/connection.ts";
import { endpointUrl } from "../../src/client/open-socket.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import type { Writer } from "./system.ts";

const encoder = new TextEncoder();

/** Writes to one synod member over one connection. */
export class SynodWriter implements Writer {
  readonly #connection: ClientConnection;
  readonly #key: string;

  static open(url: string, member: string): Promise<SynodWriter> {
    return new Promise((resolve, reject) => {
      const connection = new ClientConnection(endpointUrl(url), {
        onOpen: () => resolve(new SynodWriter(connection, member)),
        onClose: (reason) => reject(new Error(reason)),
      });
    });
  }

  constructor(connection: ClientConnection, member: string) {
    this.#connection = connection;
    this.#key = `gap-${member}`;
  }

  write(value: string, key = this.#key): Promise<boolean> {
    const command = encodeCommand({
      type: "put",
      key: encoder.encode(key),
      value: encoder.encode(value),
      prevRevision: null,
      retry: { kind: "none" },
    });
    return new Promise((resolve) => {
      this.#connection.write(command, (outcome) => resolve(!(outcome instanceof SynodError)));
    });
  }

  close(): void {
    this.#connection.cut("done");
  }
}
