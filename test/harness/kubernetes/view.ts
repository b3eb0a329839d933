import { EventEmitter, once } from "node:events";
import type {
  V1ConfigMap,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1Secret,
  V1Service,
  V1StatefulSet,
} from "@kubernetes/client-node";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import type { Api } from "./api.ts";
import { Mirror } from "./mirror.ts";
import { BoundError } from "./until.ts";

const CHANGED = "changed";

/** A live copy of the objects in a namespace. */
export class View {
  readonly #changes = new EventEmitter();
  readonly pods: Mirror<V1Pod>;
  readonly claims: Mirror<V1PersistentVolumeClaim>;
  readonly services: Mirror<V1Service>;
  readonly configMaps: Mirror<V1ConfigMap>;
  readonly secrets: Mirror<V1Secret>;
  readonly statefulSets: Mirror<V1StatefulSet>;
  readonly budgets: Mirror<V1PodDisruptionBudget>;
  readonly clusters: Mirror<PaxosCluster>;

  /** `clusters` stays empty until the CRD is installed. */
  constructor(api: Api, namespace: string) {
    const core = `/api/v1/namespaces/${namespace}`;
    const follow = <T extends object>(path: string): Mirror<T> =>
      new Mirror<T>(api, path, () => this.#changes.emit(CHANGED));
    this.#changes.setMaxListeners(0);
    this.pods = follow(`${core}/pods`);
    this.claims = follow(`${core}/persistentvolumeclaims`);
    this.services = follow(`${core}/services`);
    this.configMaps = follow(`${core}/configmaps`);
    this.secrets = follow(`${core}/secrets`);
    this.statefulSets = follow(`/apis/apps/v1/namespaces/${namespace}/statefulsets`);
    this.budgets = follow(`/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`);
    this.clusters = follow(`/apis/synod.dev/v1alpha1/namespaces/${namespace}/paxosclusters`);
  }

  /** Calls `callback` after every change. Returns a function that unsubscribes. */
  onChange(callback: () => void): () => void {
    this.#changes.on(CHANGED, callback);
    return () => this.#changes.off(CHANGED, callback);
  }

  /** Like `until`, but calls `check` after every change instead of polling. */
  async until(what: string, boundMs: number, check: () => string | null): Promise<number> {
    const beginMs = performance.now();
    const late = AbortSignal.timeout(Math.ceil(boundMs));
    for (;;) {
      const missing = check();
      if (missing === null) return performance.now() - beginMs;
      const changed = await once(this.#changes, CHANGED, { signal: late }).then(
        () => true,
        () => false,
      );
      if (!changed) throw new BoundError(`${what}: not within ${boundMs} ms: ${missing}`);
    }
  }

  /** False while the API server is not responding. The copy can then be stale. */
  get fresh(): boolean {
    return this.#mirrors().every((mirror) => mirror.fresh);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#mirrors().map((mirror) => mirror.stop()));
  }

  #mirrors(): readonly Mirror[] {
    return [
      this.pods,
      this.claims,
      this.services,
      this.configMaps,
      this.secrets,
      this.statefulSets,
      this.budgets,
      this.clusters,
    ] as readonly Mirror[];
  }
}
