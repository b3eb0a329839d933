import type { Clock } from "../../base/time/clock.ts";
import type { KubeClient } from "../kube/client.ts";
import type { Lease } from "../kube/lease-election.ts";
import { ALL_NAMESPACES, MANAGES_ANNOTATION } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";

/** How long to cache the list of Leases. */
const READ_MS = 5_000;
/**
 * A controller that has not renewed its Lease for this long is considered gone. A restart is faster than this. If clock
 * skew exceeds it, both controllers may act, which is no worse than having no check at all.
 */
const GONE_MS = 60_000;

export interface OtherControllersOptions {
  readonly client: Pick<KubeClient, "list">;
  readonly clock: Clock;
  /** The Lease of this controller, which manages all namespaces. */
  readonly own: { readonly namespace: string; readonly name: string };
}

/**
 * Finds the controllers that take precedence over a cluster-wide one. Two controllers of different versions would undo
 * each other's changes forever. The one that manages only the cluster's namespace wins. Among cluster-wide controllers,
 * the oldest wins.
 *
 * Anybody can write a Lease in a namespace of their own. So a Lease counts only in the cluster's namespace, or in the
 * one that the cluster's status names. A real controller can write that status, and an impostor cannot.
 */
export class OtherControllers {
  readonly #options: OtherControllersOptions;
  #leases: readonly Lease[] = [];
  #readAtMs = -Infinity;

  constructor(options: OtherControllersOptions) {
    this.#options = options;
  }

  /** The namespace of another controller that manages the cluster; null if there is none. */
  async managing({ metadata: { namespace }, status }: PaxosCluster): Promise<string | null> {
    const { clock, own } = this.#options;
    if (clock.nowMs() - this.#readAtMs >= READ_MS) {
      this.#leases = await this.#read();
      this.#readAtMs = clock.nowMs();
    }
    const isOwn = ({ metadata }: Lease): boolean => metadata?.namespace === own.namespace;
    const isTrusted = ({ metadata }: Lease): boolean =>
      [namespace, status?.controllerNamespace].includes(metadata?.namespace);
    const present = this.#leases.filter((lease) => isOwn(lease) || (isTrusted(lease) && this.#isRenewed(lease)));
    const local = present.find((lease) => !isOwn(lease) && managedBy(lease) === namespace);
    const [oldest] = present.filter((lease) => isOwn(lease) || managedBy(lease) === ALL_NAMESPACES).toSorted(byAge);
    const first = local ?? oldest;
    return first === undefined || isOwn(first) ? null : (first.metadata?.namespace ?? null);
  }

  async #read(): Promise<readonly Lease[]> {
    const { client, own } = this.#options;
    return (await client.list<Lease>({ kind: "Lease" }, { fieldSelector: `metadata.name=${own.name}` }, trimmed)).items;
  }

  #isRenewed({ spec }: Lease): boolean {
    return Math.abs(this.#options.clock.wallMs() - Date.parse(spec?.renewTime ?? "")) < GONE_MS;
  }
}

/** Keeps only the needed fields of a Lease, because anybody can create a huge one to fill the controller's memory. */
function trimmed(lease: Lease): Lease {
  const { namespace, creationTimestamp } = lease.metadata ?? {};
  const annotations = { [MANAGES_ANNOTATION]: managedBy(lease) ?? "" };
  return {
    metadata: { namespace, creationTimestamp, annotations },
    spec: { renewTime: lease.spec?.renewTime },
  } as Lease;
}

function managedBy({ metadata }: Lease): string | undefined {
  return metadata?.annotations?.[MANAGES_ANNOTATION];
}

function byAge(one: Lease, other: Lease): number {
  const [a, b] = [one, other].map(({ metadata }) => `${String(metadata?.creationTimestamp)} ${metadata?.namespace}`);
  return (a ?? "") < (b ?? "") ? -1 : 1;
}
