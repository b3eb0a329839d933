import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { HOST } from "../ports.ts";

/** The TCP proxies of a test cluster. There is one from each member to each peer, so a partition can cut any pair. */
export class Network {
  readonly #links: { readonly from: string; readonly to: string; readonly relay: Relay }[] = [];
  #cutOff: readonly string[] = [];

  /** Starts a relay for clients, which no partition cuts. Resolves with its port. */
  endpoint(target: () => number | null): Promise<number> {
    return new Relay(target).listen();
  }

  /** Starts a relay between two members. Resolves with its port. */
  link(target: () => number | null, from: string, to: string): Promise<number> {
    const relay = new Relay(target);
    this.#links.push({ from, to, relay });
    return relay.listen();
  }

  /** Cuts these members off from the others, in place of any earlier partition. */
  cut(names: readonly string[]): void {
    this.#cutOff = names;
    for (const { from, to, relay } of this.#links) relay.setCut(this.isCutOff(from) !== this.isCutOff(to));
  }

  isCutOff(name: string): boolean {
    return this.#cutOff.includes(name);
  }
}

/** A TCP proxy to a member. It keeps its port while the member is down, so no other test can take that port. */
class Relay {
  readonly #target: () => number | null;
  readonly #sockets = new Set<Socket>();
  #isCut = false;

  /** `target` returns the member's current port, or null while the member is down. */
  constructor(target: () => number | null) {
    this.#target = target;
  }

  async listen(): Promise<number> {
    const server = createServer({ noDelay: true }, (socket) => this.#accept(socket)).listen(0, HOST);
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  }

  /** A cut relay drops all bytes and tells nobody, as a broken network does. */
  setCut(isCut: boolean): void {
    if (isCut === this.#isCut) return;
    this.#isCut = isCut;
    for (const socket of this.#sockets) {
      if (isCut) socket.unpipe().resume();
      // When the partition heals, close the old connections, because they have lost bytes.
      else socket.destroy();
    }
  }

  #accept(socket: Socket): void {
    this.#track(socket);
    if (this.#isCut) return void socket.resume();
    const port = this.#target();
    if (port === null) return void socket.resetAndDestroy();
    const member = connect({ host: HOST, port, noDelay: true });
    this.#track(member);
    this.#forward(socket, member);
    this.#forward(member, socket);
  }

  #forward(from: Socket, to: Socket): void {
    from.pipe(to);
    from.once("close", () => {
      if (!this.#isCut) to.destroySoon();
    });
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {}).once("close", () => this.#sockets.delete(socket));
  }
}
