import { lookup, Resolver } from "node:dns/promises";
import { isIP, type LookupFunction } from "node:net";
import type { Timers } from "../base/time/clock.ts";
import { fullNamesOf, listedAddressesOf } from "./resolver-files.ts";
import { systemClock } from "../base/system/system-clock.ts";

/** Two ways to resolve a host name. */
export interface NameSources {
  /** The system's resolver. It knows every source of names, but blocks a thread until it is done. */
  system(host: string): Promise<readonly string[]>;
  /** Reads the hosts file, and then asks the name servers. Needs no thread. */
  servers(host: string): Promise<readonly string[]>;
}

/** If the system's resolver has not responded after this time, the name servers are asked as well. */
const HEDGE_MS = 100;
/** The timeout of `find`. */
const TIMEOUT_MS = 1_000;
const SERVER_TIMEOUT_MS = 400;
const SERVER_TRIES = 2;

const MACHINE_NAMES: NameSources = {
  system: async (host) => (await lookup(host, { all: true, order: "verbatim" })).map(({ address }) => address),
  servers: askServers,
};

async function askServers(host: string): Promise<readonly string[]> {
  const listed = listedAddressesOf(host);
  if (listed.length > 0) return listed;
  // Create a new resolver each time, because it reads the list of name servers only once.
  const resolver = new Resolver({ timeout: SERVER_TIMEOUT_MS, tries: SERVER_TRIES });
  for (const name of fullNamesOf(host)) {
    const results = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
    const found = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    if (found.length > 0) return found;
    // Stop after a timeout: this name may exist, and the next search domain could lead to another machine.
    if (results.some((result) => result.status === "rejected" && result.reason.code === "ETIMEOUT")) break;
  }
  throw new Error(`the name servers gave no address for ${host}`);
}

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
    const addresses = await this.search(host, TIMEOUT_MS);
    if (addresses.length === 0) throw new Error(`${host} has no address`);
    const first = this.#finds++ % addresses.length;
    return [...addresses.slice(first), ...addresses.slice(0, first)];
  }

  /** `find` as the `lookup` option for sockets. */
  readonly forSocket = asSocketOption((host) => this.find(host));

  /** Resolves `host`. Unlike `find`, it keeps the addresses in the resolver's order. */
  search(host: string, timeoutMs: number): Promise<readonly string[]> {
    const cancels: (() => void)[] = [];
    return new Promise<readonly string[]>((resolve, reject) => {
      cancels.push(
        // Ignore errors from the name servers: the system has other sources too.
        this.#clock.schedule(HEDGE_MS, () => void this.#sources.servers(host).then(resolve, () => {})),
        this.#clock.schedule(timeoutMs, () => reject(new Error(`no address was found for ${host} in time`))),
      );
      this.#askSystem(host).then(resolve, reject);
    }).finally(() => cancels.forEach((cancel) => cancel()));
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

function asSocketOption(find: (host: string) => Promise<readonly string[]>): LookupFunction {
  return async (host, { all }, callback) => {
    const addresses = await find(host).catch((error: unknown) => error as Error);
    // Detect an error by its `message`, because in Jest's sandbox, Node's errors are not instances of `Error`.
    if ("message" in addresses) return callback(addresses, "");
    const found = addresses.map((address) => ({ address, family: isIP(address) }));
    if (all === true) callback(null, found);
    else callback(null, found[0]?.address ?? "", found[0]?.family);
  };
}

const CLIENT_NAMES = new NameLookup();

/** The DNS `lookup` option for all client sockets. It has no timeout, because each client has its own. */
export const clientLookup = asSocketOption((host) => CLIENT_NAMES.search(host, Infinity));
