import { type Server, createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { acceptTls } from "../../support/accept-tls.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import type { MemberInfo } from "../../../src/paxos/configuration.ts";
import { type MemberId, memberId } from "../../../src/paxos/ids.ts";
import type { Clock } from "../../../src/base/time/clock.ts";
import type { Hello } from "../../../src/engine/transport/hello.ts";
import type { LinkKeys } from "../../../src/engine/transport/link-proof.ts";
import type { NameLookup } from "../../../src/net/name-lookup.ts";
import type { TransportLimits } from "../../../src/engine/transport/limits.ts";
import { type Refusal, Transport } from "../../../src/engine/transport/transport.ts";

/** The member id for a number. Ids sort like their numbers. */
export function idOf(number: number): MemberId {
  return memberId(number.toString(16).padStart(32, "0"));
}

export function text(message: Uint8Array): string {
  return Buffer.from(message).toString("utf8");
}

export function bytes(message: string): Uint8Array {
  return Buffer.from(message, "utf8");
}

export interface MemberOptions {
  readonly number: number;
  readonly port?: number;
  readonly hello?: Partial<Hello>;
  readonly limits?: Partial<TransportLimits>;
  readonly clock?: Clock;
  readonly keys?: LinkKeys;
  readonly names?: NameLookup;
  /** Whether the port accepts TLS. Default: true. */
  readonly tls?: boolean;
  readonly onMessage?: (from: MemberId, message: Uint8Array) => void;
}

const CREDENTIALS = selfSigned();

let boots = 0;

/** A transport behind a real HTTP server on loopback. It records everything that the listener receives. */
export class Member {
  readonly number: number;
  readonly hello: Hello;
  readonly transport: Transport;
  readonly server: Server;
  /** Upgraded inbound sockets. */
  readonly inbound = new Set<Socket>();
  readonly messages: { from: MemberId; message: Uint8Array }[] = [];
  readonly log: string[] = [];
  readonly hellos: Hello[] = [];
  readonly refusals: Refusal[] = [];
  readonly unreachable: string[] = [];
  readonly addresses = new Map<MemberId, string>();
  #waiters: { condition: () => boolean; resolve: () => void }[] = [];

  constructor(options: MemberOptions) {
    this.number = options.number;
    boots += 1;
    this.hello = {
      cluster: "c",
      memberId: idOf(options.number),
      memberName: `m${options.number}`,
      boot: `boot-${boots}`,
      version: 1,
      oldestVersion: 1,
      machine: "store",
      ...options.hello,
    };
    this.server = createServer((_, response) => response.writeHead(404).end());
    if (options.tls !== false) acceptTls(this.server, CREDENTIALS);
    else this.server.on("clientError", (_, socket) => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"));
    this.transport = new Transport({
      hello: () => this.hello,
      peers: [],
      resolve: (peer) => this.addresses.get(peer.id) ?? null,
      random: () => 0.5,
      limits: { backoffMinMs: 5, backoffMaxMs: 20, ...options.limits },
      ...(options.clock === undefined ? {} : { clock: options.clock }),
      ...(options.names === undefined ? {} : { names: options.names }),
      ...(options.keys === undefined ? {} : { keys: options.keys }),
      listener: {
        onMessage: (from, message) => {
          this.messages.push({ from, message });
          options.onMessage?.(from, message);
          this.changed();
        },
        onLinkUp: (peer, hello) => {
          this.hellos.push(hello);
          this.#write(`up ${numberOf(peer)}`);
        },
        onLinkDown: (peer) => this.#write(`down ${numberOf(peer)}`),
        onUnreachable: ({ name }, cause) => {
          this.unreachable.push(`${name}: ${cause}`);
          this.changed();
        },
        onRefused: (refusal) => {
          this.refusals.push(refusal);
          this.changed();
        },
      },
    });
    this.server.on("upgrade", (request, socket, head) => {
      this.inbound.add(socket as Socket);
      socket.on("close", () => {
        this.inbound.delete(socket as Socket);
        this.changed();
      });
      this.transport.handleUpgrade(request, socket, head);
    });
  }

  static async listening(options: MemberOptions): Promise<Member> {
    const member = new Member(options);
    await new Promise<void>((resolve) => member.server.listen(options.port ?? 0, "127.0.0.1", resolve));
    return member;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  get info(): MemberInfo {
    return { id: this.hello.memberId, name: this.hello.memberName, address: `127.0.0.1:${this.port}` };
  }

  get texts(): string[] {
    return this.messages.map(({ message }) => text(message));
  }

  /** Adds `others` to the list of peers, with their addresses. */
  knows(...others: Member[]): this {
    for (const other of others) this.addresses.set(other.hello.memberId, other.info.address);
    this.transport.setPeers([this.info, ...others.map((other) => other.info)]);
    return this;
  }

  up(other: Member): boolean {
    return this.transport.links().some((link) => link.peer === other.hello.memberId && link.state === "up");
  }

  /** Resolves as soon as `condition` holds. It is checked after every event. */
  until(condition: () => boolean): Promise<void> {
    if (condition()) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push({ condition, resolve }));
  }

  changed(): void {
    const ready = this.#waiters.filter(({ condition }) => condition());
    this.#waiters = this.#waiters.filter((waiter) => !ready.includes(waiter));
    for (const { resolve } of ready) resolve();
  }

  async stop(): Promise<void> {
    const stopped = new Promise((resolve) => this.server.close(resolve));
    await this.transport.close();
    await stopped;
  }

  #write(line: string): void {
    this.log.push(line);
    this.changed();
  }
}

function numberOf(peer: MemberId): number {
  return Number.parseInt(peer, 16);
}

/** Resolves when the two members are linked. */
export async function linked(one: Member, other: Member): Promise<void> {
  await Promise.all([one.until(() => one.up(other)), other.until(() => other.up(one))]);
}

/** Resolves when `condition` holds after an event of either member. */
export function untilEither(one: Member, other: Member, condition: () => boolean): Promise<void> {
  return Promise.race([one.until(condition), other.until(condition)]);
}

/** The hello of a `RawPeer`. */
export function rawHello(number: number, boot = "raw"): Hello {
  return {
    cluster: "c",
    memberId: idOf(number),
    memberName: `raw${number}`,
    boot,
    version: 1,
    oldestVersion: 1,
    machine: "store",
  };
}
