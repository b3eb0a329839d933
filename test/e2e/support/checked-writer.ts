import { join } from "node:path";
import { expect } from "vitest";
import { withCredentials } from "../../harness/kubernetes/client-pod.ts";
import { apply } from "../../harness/kubernetes/kubectl.ts";
import { loadPod, loadProgram } from "../../harness/kubernetes/load/pod.ts";
import { CONTROL_PORT } from "../../harness/kubernetes/load/settings.ts";
import type { PaxosUnderTest } from "../../harness/kubernetes/paxos-under-test.ts";
import type { Place } from "../../harness/kubernetes/place.ts";
import type { Write } from "./checked-writer-main.ts";

export type Acknowledged = Required<Write>;

/** Runs `checked-writer-main.ts` in a namespace of its own, and checks the cluster against its notes. */
export class CheckedWriter {
  /** The keys that restores and recoveries have left out. */
  readonly lost = new Set<string>();
  readonly #place: Place;

  private constructor(place: Place) {
    this.#place = place;
  }

  /** Lets the controller in `namespace` deliver the CA. Call this before the install. */
  static async prepare(place: Place, namespace: string): Promise<CheckedWriter> {
    await place.kubectl("create", "role", "connect", "--verb=get,create,patch", "--resource=configmaps");
    await place.kubectl(
      "create",
      "rolebinding",
      "connect",
      "--role=connect",
      `--group=system:serviceaccounts:${namespace}`,
    );
    return new CheckedWriter(place);
  }

  async start(cluster: PaxosUnderTest, restMs: number, node?: string): Promise<void> {
    const { namespace } = this.#place;
    const settings = { endpoints: cluster.addresses(3), prefix: "writer/", workers: 1, seed: 1, restMs };
    await apply(
      await loadProgram("writer", namespace, join(import.meta.dirname, "checked-writer-main.ts")),
      withCredentials(loadPod("writer", namespace, "100m", settings, node), cluster),
    );
    await this.#place.kubectl("wait", "pod/writer", "--for=condition=Ready", "--timeout=120s");
  }

  async acknowledged(): Promise<Acknowledged[]> {
    return (await this.#ask<Acknowledged>("writes")).filter(({ revision }) => revision !== undefined);
  }

  /** Resolves with all acknowledged writes, once there are `count` more. */
  async untilMore(count: number): Promise<Acknowledged[]> {
    const total = async (): Promise<number> => (await this.acknowledged()).length;
    await expect.poll(total, { interval: 500, timeout: 180_000 }).toBeGreaterThanOrEqual((await total()) + count);
    return this.acknowledged();
  }

  /** The cluster has each write that is not lost, and nothing that nobody wrote. Revisions and tokens never fall. */
  async check(writes: readonly Acknowledged[]): Promise<void> {
    const entries = new Map((await this.#ask<Write>("entries")).map((entry) => [entry.key, entry]));
    let last = { revision: 0, token: 0 };
    for (const { atMs: _, ...write } of writes) {
      expect(entries.get(write.key)).toEqual(this.lost.has(write.key) ? undefined : write);
      if (write.revision <= last.revision || write.token < last.token) expect.fail(JSON.stringify([last, write]));
      last = write;
    }
    const sent = new Set((await this.#ask<Write>("writes")).map(({ key }) => key));
    expect([...entries.keys()].filter((key) => !sent.has(key))).toEqual([]);
  }

  async #ask<T>(what: "writes" | "entries"): Promise<T[]> {
    const { api, namespace } = this.#place;
    return JSON.parse(await api.text(`/api/v1/namespaces/${namespace}/pods/writer:${CONTROL_PORT}/proxy/${what}`));
  }
}
