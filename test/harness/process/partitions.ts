import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { StartProxy } from "../../../src/local/peer-proxies.ts";

const HOST = "127.0.0.1";

/** Proxies between members that can cut one member off. Its links fall silent, and its clients still reach it. */
export class Partitions implements Disposable {
  readonly #servers: Server[] = [];
  /** Each socket with the two members of its link. */
  readonly #sockets = new Map<Socket, readonly string[]>();
  #isolated = "";

  readonly proxy: StartProxy = async (target, from, to) => {
    const server = createServer({ noDelay: true }, (near) => {
      const port = target();
      if (port === null) return void near.destroy();
      const far = connect({ host: HOST, port, noDelay: true });
      this.#carry(near, far, [from, to]);
      this.#carry(far, near, [from, to]);
    });
    this.#servers.push(server);
    await once(server.listen(0, HOST), "listening");
    return (server.address() as AddressInfo).port;
  };

  isolate(name: string): void {
    this.#isolated = name;
    for (const [socket, ends] of this.#sockets) socket[ends.includes(name) ? "pause" : "resume"]();
  }

  /** Bytes that were sent meanwhile arrive late, unless their link has been closed. */
  heal(): void {
    this.isolate("");
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  #carry(from: Socket, to: Socket, ends: readonly string[]): void {
    this.#sockets.set(from, ends);
    from.on("data", (bytes) => to.writable && to.write(bytes));
    from.on("error", () => {});
    from.on("close", () => this.#sockets.delete(from) && to.destroy());
    if (ends.includes(this.#isolated)) from.pause();
  }
}
