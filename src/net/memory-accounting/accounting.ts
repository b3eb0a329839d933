import type { Socket } from "node:net";
import { addressFlow } from "../../base/fair-shares.ts";
import { tcpSocketOf } from "../tcp-socket.ts";

/**
 * The memory limit for a server whose clients never authenticate, such as one for probes. They can use only
 * `UNAUTHENTICATED_SHARE` of it.
 */
export const SMALL_SERVER_BYTES = 64 * 1024 * 1024;
/** The memory of a connection that holds no data: its socket, its parser and its timers. */
const CONNECTION_BYTES = 8 * 1024;
/** The memory of the JavaScript objects that wrap one chunk of data, however short the chunk is. */
export const CHUNK_BYTES = 512;
/**
 * A request always gets memory if its connection then holds no more than this, so probes and lease renewals get
 * through.
 */
const MODEST_BYTES = 128 * 1024;

/** The fraction of the memory limit that unauthenticated clients may use: normally, and while memory is full. */
const UNAUTHENTICATED_SHARE = 1 / 4;
const LAST_UNAUTHENTICATED_SHARE = 1 / 16;
/** Unauthenticated clients get no more than this, however large the member is. It has room for 256 TLS handshakes. */
const MAX_UNAUTHENTICATED_BYTES = 16 * 1024 * 1024;
/**
 * The fraction of the memory limit for long-lived uses: open connections and watches. A connection that keeps at most
 * `MODEST_BYTES` still gets memory until the total reaches `LAST_KEPT_SHARE`.
 */
const KEPT_SHARE = 5 / 8;
const LAST_KEPT_SHARE = 3 / 4;
/**
 * New requests may fill this fraction of the memory that connections and watches leave free. The rest is for what
 * cannot be refused, such as the results of writes.
 */
const NEW_WORK_SHARE = 3 / 4;

/** The accounts of one principal, or of one address. */
class FlowAccounts {
  used = 0;
  readonly accounts = new Set<Account>();
  readonly name: string;
  readonly side: Side;

  constructor(name: string, side: Side) {
    this.name = name;
    this.side = side;
  }
}

/** All unauthenticated clients, or all admitted clients. */
class Side {
  used = 0;
  accounts = 0;
  readonly flows = new Map<string, FlowAccounts>();

  join(name: string, account: Account): FlowAccounts {
    const flow = this.flows.getOrInsertComputed(name, () => new FlowAccounts(name, this));
    flow.accounts.add(account);
    this.accounts += 1;
    return flow;
  }

  leave(flow: FlowAccounts, account: Account): void {
    flow.accounts.delete(account);
    this.accounts -= 1;
    if (flow.accounts.size === 0) this.flows.delete(flow.name);
  }
}

/**
 * Counts all memory that clients make a process hold, in one account for each connection. A connection is
 * unauthenticated until it is admitted. docs/explanation/memory.md explains what happens as that memory fills up. All
 * numbers are bytes.
 */
export class MemoryAccounting {
  readonly limit: number;
  readonly unauthenticatedLimit: number;
  /** Called for each refusal, and for each connection that the memory accounting closes. */
  readonly onLimit: () => void;
  /** Only `Account` changes the fields from here to `shared`. */
  used = 0;
  /** The part of `used` that admitted connections and their watches keep for as long as they are open. */
  kept = 0;
  opened = 0;
  readonly unauthenticated = new Side();
  readonly admitted = new Side();
  /** The accounts that hold each buffer. The first one pays for it. */
  readonly shared = new Map<ArrayBufferLike, Set<Account>>();
  /**
   * The account of the one response at a time that may exceed the limit. Without this overdraft, a response that is
   * larger than the limit could never be sent.
   */
  overdrawnBy: Account | undefined;
  readonly #accounts = new WeakMap<Socket, Account>();

  constructor(limit: number, onLimit: () => void = () => {}) {
    this.limit = limit;
    this.unauthenticatedLimit = Math.min(limit * UNAUTHENTICATED_SHARE, MAX_UNAUTHENTICATED_BYTES);
    this.onLimit = onLimit;
  }

  /** The account of a connection. It opens with the first call, and closes with the socket. */
  of(stream: Socket): Account {
    const socket = tcpSocketOf(stream);
    return this.#accounts.getOrInsertComputed(socket, () => new Account(this, socket));
  }

  /** How much more work fits before it is time to slow down and to keep buffers small. */
  get slack(): number {
    return (this.limit + this.kept) / 2 - this.used;
  }

  get tight(): boolean {
    return this.slack < 0;
  }

  /** Whether the memory budget for open connections and watches has room for only a few more connections. */
  get crowded(): boolean {
    return this.kept + MODEST_BYTES > this.limit * LAST_KEPT_SHARE;
  }

  /** Closes connections until the limits hold. The flow that holds the most loses its largest connection. */
  settle(): void {
    for (;;) {
      const isFull = this.used > this.limit;
      const { used } = this.unauthenticated;
      if (used > this.unauthenticatedLimit || (isFull && used > this.limit * LAST_UNAUTHENTICATED_SHARE)) {
        // Prefer to close old connections, because those of peers and probes are unauthenticated only for a moment.
        this.#evict(this.unauthenticated, (account) => account.used * (this.opened - account.number + 1));
      } else if (isFull) this.#evict(this.admitted, (account) => account.used);
      else return;
    }
  }

  #evict(side: Side, weigh: (account: Account) => number): void {
    const { accounts } = heaviest(side.flows.values(), ({ used }) => used);
    this.onLimit();
    heaviest(accounts, weigh).evict();
  }
}

/** The element with the largest weight. The last one wins a tie. */
function heaviest<T>(all: Iterable<T>, weigh: (one: T) => number): T {
  return [...all].reduce((most, next) => (weigh(next) >= weigh(most) ? next : most));
}

/** The memory that one connection holds. A charge beyond the limit destroys this socket or another one. */
export class Account {
  readonly accounting: MemoryAccounting;
  /** Accounts are numbered in the order in which they open. */
  readonly number: number;
  used = 0;
  readonly #socket: Socket;
  /** How often this account holds each buffer. */
  readonly #held = new Map<ArrayBufferLike, number>();
  #flow: FlowAccounts;
  #kept = 0;
  #closed = false;

  constructor(accounting: MemoryAccounting, socket: Socket) {
    this.accounting = accounting;
    this.number = ++accounting.opened;
    this.#socket = socket;
    this.#flow = accounting.unauthenticated.join(addressFlow(socket.remoteAddress), this);
    socket.once("close", () => this.close());
    if (socket.destroyed) this.close();
    this.keep(CONNECTION_BYTES);
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get isUnauthenticated(): boolean {
    return this.#flow.side === this.accounting.unauthenticated;
  }

  /**
   * Moves an unauthenticated connection to the admitted side: into the flow of `principal`, or of its address if
   * `principal` is null. Returns false, and moves nothing, if there is no room for another connection.
   */
  admit(principal: string | null): boolean {
    if (this.#closed || !this.isUnauthenticated) return !this.#closed;
    const { accounting, used } = this;
    const name = principal ?? this.#flow.name;
    if (!this.#hasRoomToKeep(this.#kept, accounting.admitted.flows.get(name)?.used ?? 0)) return this.refuse();
    this.#count(-used);
    accounting.unauthenticated.leave(this.#flow, this);
    this.#flow = accounting.admitted.join(name, this);
    this.#count(used);
    accounting.kept += this.#kept;
    return true;
  }

  /** Like `hasRoom`, but also reports a reached limit if there is no room. Use it where the request is then refused. */
  admits(bytes: number): boolean {
    return this.hasRoom(bytes) || this.refuse();
  }

  /** Whether there is room for work that can wait or be refused. Everybody gets at least a fair share. */
  hasRoom(bytes: number): boolean {
    if (this.#closed) return false;
    const { limit, used, kept, unauthenticated, unauthenticatedLimit } = this.accounting;
    if (this.used + bytes <= MODEST_BYTES) return true;
    const fits = used + bytes <= kept + (limit - kept) * NEW_WORK_SHARE;
    if (this.isUnauthenticated) return fits && unauthenticated.used + bytes <= unauthenticatedLimit * NEW_WORK_SHARE;
    const { flows, accounts } = this.#flow.side;
    const isFair = this.#flow.used + bytes <= limit / 2 / flows.size || this.used + bytes <= limit / 2 / accounts;
    return fits || isFair;
  }

  /**
   * Whether there is room for long-lived memory, such as a watch. Such memory may fill only a part of the limit, so
   * that enough is left for requests and responses.
   */
  mayKeep(bytes: number): boolean {
    if (this.#closed || this.isUnauthenticated) return this.admits(bytes);
    return this.#hasRoomToKeep(bytes, this.#flow.used) || this.refuse();
  }

  /** Charges memory to this account, and closes connections if that exceeds the limit. Negative `bytes` release it. */
  charge(bytes: number): void {
    if (this.#closed) return;
    this.#count(bytes);
    if (bytes > 0) this.accounting.settle();
  }

  /** Like `charge`, for long-lived memory, such as a watch or the state of TLS. */
  keep(bytes: number): void {
    if (this.#closed) return;
    this.#kept += bytes;
    if (!this.isUnauthenticated) this.accounting.kept += bytes;
    this.charge(bytes);
  }

  /** Counts the whole buffer behind a view until `release`. A buffer counts once, however many hold it. */
  hold({ buffer }: Uint8Array): void {
    if (this.#closed) return;
    const count = this.#held.get(buffer) ?? 0;
    this.#held.set(buffer, count + 1);
    if (count > 0) return;
    const { shared } = this.accounting;
    const holders = shared.getOrInsertComputed(buffer, () => new Set()).add(this);
    if (holders.size === 1) this.charge(buffer.byteLength);
  }

  release({ buffer }: Uint8Array): void {
    const count = this.#held.get(buffer) ?? 0;
    if (count > 1) this.#held.set(buffer, count - 1);
    else if (count === 1) this.#drop(buffer);
  }

  /** Releases everything. The socket stays as it is. */
  close(): void {
    if (this.#closed) return;
    for (const buffer of this.#held.keys()) this.#drop(buffer);
    if (!this.isUnauthenticated) this.accounting.kept -= this.#kept;
    this.charge(-this.used);
    this.#flow.side.leave(this.#flow, this);
    this.#closed = true;
  }

  evict(): void {
    this.close();
    this.#socket.destroy();
  }

  #hasRoomToKeep(bytes: number, flowBytes: number): boolean {
    const { limit, kept, admitted } = this.accounting;
    if (kept + bytes <= limit * (this.#kept + bytes <= MODEST_BYTES ? LAST_KEPT_SHARE : KEPT_SHARE)) return true;
    return flowBytes + bytes <= (limit * (1 - LAST_KEPT_SHARE)) / (admitted.flows.size + 1);
  }

  #drop(buffer: ArrayBufferLike): void {
    const holders = this.accounting.shared.get(buffer) as Set<Account>;
    const [payer, heir] = holders;
    this.#held.delete(buffer);
    holders.delete(this);
    if (payer !== this) return;
    this.#count(-buffer.byteLength);
    if (heir === undefined) this.accounting.shared.delete(buffer);
    else heir.#count(buffer.byteLength);
  }

  #count(bytes: number): void {
    this.used += bytes;
    this.#flow.used += bytes;
    this.#flow.side.used += bytes;
    this.accounting.used += bytes;
  }

  /** Counts a refusal for lack of memory, unless the client has gone. */
  refuse(): false {
    if (!this.#closed) this.accounting.onLimit();
    return false;
  }
}
