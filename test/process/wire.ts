import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { selfSigned } from "../../src/security/certificates/self-signed.ts";

const CREDENTIALS = selfSigned();

/** A proxy in front of a member. Records all bytes, and can decrypt the traffic with a certificate of its own. */
export class Wire {
  decrypts = false;
  readonly #target: number;
  readonly #server: Server;
  readonly #decrypter = createTlsServer(CREDENTIALS, (socket) => {
    this.#pipe(socket, connectTls({ host: "127.0.0.1", port: this.#target, rejectUnauthorized: false }));
  });
  readonly #sockets = new Set<Socket>();
  readonly #seen: Buffer[] = [];

  private constructor(target: number) {
    this.#target = target;
    this.#decrypter.on("tlsClientError", () => {});
    this.#server = createServer((socket) => {
      this.#keep(socket);
      if (this.decrypts) this.#decrypter.emit("connection", socket);
      else this.#pipe(socket, connect(this.#target, "127.0.0.1"));
    });
  }

  /** A proxy to the member at this port. */
  static async to(port: number): Promise<Wire> {
    const wire = new Wire(port);
    wire.#server.listen(0, "127.0.0.1");
    await once(wire.#server, "listening");
    return wire;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** All bytes so far, in both directions. */
  get bytes(): Buffer {
    return Buffer.concat(this.#seen);
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #pipe(one: Socket, other: Socket): void {
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#keep(from);
      from.on("data", (bytes: Buffer) => void this.#seen.push(bytes));
      from.pipe(to);
      from.once("close", () => to.destroy());
    }
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {});
    socket.once("close", () => this.#sockets.delete(socket));
  }
}
