import { lookup, Resolver } from "node:dns/promises";
import { isIP, type LookupFunction } from "node:net";
import type { Timers } from "../../base/time/clock.ts";
import { systemClock } from "../../base/system/system-clock.ts";

/** Two ways to resolve a host name. */
export interface NameSources {
  /**
   * The system's resolver. It knows the hosts file and search domains, but blocks a thread until it is done, however
   * long that takes.
   */
  system(host: string): Promise<readonly string[]>;
  /** Asks the name servers for exactly this name. Needs no thread. */
  servers(host: string): Promise<readonly string[]>;
}

/** If the system's resolver has not responded after this time, the name servers are asked as well. */
const HEDGE_MS = 100;
/** The timeout for the whole lookup. */
const TIMEOUT_MS = 1_000;
const SERVER_TIMEOUT_MS = 400;
const SERVER_TRIES = 2;

export const MACHINE_NAMES: NameSources = {
  system: async (host) => (await lookup(host, { all: true, order: "verbatim" })).map(({ address }) => address),
  servers: async (host) => {
    // Create a new resolver each time, because it reads the list of name servers only once.
    const resolver = new Resolver({ timeout: SERVER_TIMEOUT_MS, tries: SERVER_TRIES });
    const [four, six] = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)]);
    const found = [four, six].flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    if (found.length === 0 && four.status === "rejected") throw four.reason;
    return found;
  },
};

/**
 * Resolves host names, on every dial.
 *
 * The system's resolver runs on libuv's thread pool, which also reads files, and may use half of its threads. An
 * unresponsive name server blocks such a thread for many seconds, and all other names would wait. So only one system
 * lookup runs at a time, and the name servers are asked directly if that lookup is slow to respond.
 */
export class NameLookup {
  readonly #sources: NameSources;
  readonly #clock: Timers;
  /** Running and queued system lookups, by host. */
  readonly #asked = new Map<string, Promise<readonly string[]>>();
  #lastLookup: Promise<unknown> = Promise.resolve();
  #finds = 0;

  constructor(sources: NameSources = MACHINE_NAMES, clock: Timers = systemClock) {
    this.#sources = sources;
    this.#clock = clock;
  }

  /**
   * Returns at least one address. The order rotates with every call, because any address may be dead. Rejects if there
   * is none, or after one second.
   */
  async find(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host];
    const addresses = await this.#search(host);
    if (addresses.length === 0) throw new Error(`${host} has no address`);
    const first = this.#finds++ % addresses.length;
    return [...addresses.slice(first), ...addresses.slice(0, first)];
  }

  /** The `lookup` option for sockets. */
  readonly forSocket: LookupFunction = (host, { all }, callback) => void this.#lookup(host, all === true, callback);

  async #lookup(host: string, all: boolean, callback: Parameters<LookupFunction>[2]): Promise<void> {
    const addresses = await this.find(host).catch((error: unknown) => error as Error);
    if (addresses instanceof Error) return callback(addresses, "");
    const found = addresses.map((address) => ({ address, family: isIP(address) }));
    if (all) callback(null, found);
    else callback(null, found[0]?.address ?? "", found[0]?.family);
  }

  #search(host: string): Promise<readonly string[]> {
    const { promise, resolve, reject } = Promise.withResolvers<readonly string[]>();
    const cancels = [
      // Ignore errors from the name servers: the name may be in the hosts file.
      this.#clock.schedule(HEDGE_MS, () => void this.#sources.servers(host).then(resolve, () => {})),
      this.#clock.schedule(TIMEOUT_MS, () => reject(new Error(`no address was found for ${host} in time`))),
    ];
    this.#askSystem(host).then(resolve, reject);
    return promise.finally(() => cancels.forEach((cancel) => cancel()));
  }

  #askSystem(host: string): Promise<readonly string[]> {
    const asked = this.#asked.get(host);
    if (asked !== undefined) return asked;
    const answer = this.#lastLookup.then(() => this.#sources.system(host)).finally(() => this.#asked.delete(host));
    this.#lastLookup = answer.catch(() => {});
    this.#asked.set(host, answer);
    return answer;
  }
}
