import { guardTransaction } from "../../../api/conditional-write.ts";
import { otherCluster } from "../../../api/other-cluster.ts";
import { type Command, NO_RETRY } from "../../../store/commands.ts";
import { keyFromText } from "../../../store/key.ts";
import type { Result } from "../../../store/results.ts";
import type { StoreState } from "../../../store/store-state.ts";
import { BadInheritance } from "../violations.ts";
import { type LifetimeCluster, holds } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";

const MEAN_PAUSE_MS = 1_000;
const TTLS_MS = [2_000, 10_000, 40_000];
const NOTHING = { compares: [], success: [], failure: [] };

/** The session, lease and lock that one client got from one cluster. */
interface Held {
  readonly cluster: string;
  readonly session: number;
  readonly lease: bigint;
  readonly ttlMs: number;
  readonly key: string;
  readonly revision: number;
}

/** Clients that take locks, and try their old sessions, leases and guards on later clusters, which must refuse them. */
export class Holders {
  readonly #fleet: Fleet;
  readonly #held: Held[] = [];
  /**
   * By cluster id: the locks that survived its restore or recovery, and the earliest time from which their TTLs count.
   */
  readonly #inherited = new Map<string, { readonly locks: readonly Held[]; readonly sinceMs: number }>();
  #leases = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#visitLater();
  }

  /** Records which locks a restored or recovered cluster inherits with `state`, to check that none expires early. */
  inherit({ id }: LifetimeCluster, state: StoreState): void {
    const locks = this.#held.filter((held) => holds(state, held));
    this.#inherited.set(id, { locks, sinceMs: this.#fleet.world.nowMs });
  }

  #visitLater(): void {
    const { world, hosts, current } = this.#fleet;
    world.after(world.random.exponential(MEAN_PAUSE_MS), () => this.#visitLater());
    const host = world.random.pickIfAny(hosts.filter(({ computer }) => computer.member !== null));
    if (host === undefined || current?.clients.paused === true) return;
    const { cluster } = host.record;
    // Try only sessions, leases and locks from earlier clusters (ids ascend). A cluster cannot be expected to refuse
    // those of a later one, whose numbers it does not know.
    const earlier = this.#held.filter((held) => held.cluster < cluster);
    const old = world.random.pickIfAny(world.random.chance(0.5) ? earlier : earlier.slice(-3));
    if (old !== undefined) this.#offer(host, old);
    if (world.random.chance(0.2)) void this.#acquire(host);
    host.read((state) => this.#checkLeases(cluster, state));
  }

  async #acquire(host: Host): Promise<void> {
    const { cluster } = host.record;
    const nonce = ++this.#leases;
    const [lease, key, ttlMs] = [BigInt(nonce), `lock ${nonce}`, this.#fleet.world.random.pick(TTLS_MS)];
    const opened = await host.write({ type: "openSession" });
    if (opened.type !== "sessionOpened") return;
    await host.write({ type: "grantLease", id: lease, ttlMs, nonce, retry: NO_RETRY });
    const put = { type: "put", key: keyFromText(key), value: new Uint8Array(), lease, returnPrevious: false } as const;
    const locked = await host.write({
      type: "transaction",
      transaction: { ...NOTHING, success: [put] },
      retry: NO_RETRY,
    });
    if (locked.type !== "transaction") return;
    this.#held.push({ cluster, session: opened.session, lease, ttlMs, key, revision: locked.revision });
  }

  /**
   * Tries an earlier cluster's session, guard, lease and watch position on `host`, which must refuse them. A cluster
   * that began empty is protected only by the cluster id that clients send. A restored or recovered cluster must also
   * refuse clients that send no id.
   */
  #offer(host: Host, { cluster, session, lease, key, revision }: Held): void {
    const fleet = this.#fleet;
    fleet.count(`offer ${host.record.origin.how}`);
    if (host.record.origin.how === "bootstrapped" && otherCluster(cluster, host.record.cluster) !== null) return;
    const fail = (what: string): void =>
      fleet.world.fail(new BadInheritance(`${host.label} honours ${what} of cluster ${Number(cluster)}`));
    const send = (what: string, command: Command): void =>
      void host.write(command).then((result) => isRefusal(result) || fail(what));
    const retry = { kind: "session", session, sequence: 1, acknowledged: 0 } as const;
    const guarded = guardTransaction(NOTHING, { key: keyFromText(key), token: revision });
    send("a session", { type: "transaction", transaction: NOTHING, retry });
    send("a guard", { type: "transaction", transaction: guarded, retry: NO_RETRY });
    send("a lease", { type: "renewLease", id: lease });
    // The old revision must count as compacted. Otherwise a watch could resume there, and the cluster could issue that
    // revision again.
    host.read(({ compactRevision }) => revision + 1 < compactRevision || fail("a watch position"));
  }

  #checkLeases(cluster: string, state: StoreState): void {
    const fleet = this.#fleet;
    const { locks = [], sinceMs = 0 } = this.#inherited.get(cluster) ?? {};
    const ageMs = Math.ceil(fleet.world.nowMs - sinceMs);
    for (const lock of locks.filter(({ ttlMs }) => ageMs < ttlMs)) {
      fleet.count("outcome inherited-lease");
      if (!holds(state, lock))
        fleet.world.fail(new BadInheritance(`an inherited lease of ${lock.ttlMs} ms has ended within ${ageMs} ms`));
    }
  }
}

function isRefusal(result: Result): boolean {
  return result.type === "refused" || (result.type === "transaction" && !result.succeeded);
}
