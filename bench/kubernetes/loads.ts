import type { EtcdLoad } from "../systems/etcd-load.ts";
import { waitFor } from "../systems/wait.ts";
import { VALUE_BYTES } from "../workloads.ts";
import { AddedObjects } from "./added-objects.ts";
import type { ApiServer } from "./api-server.ts";

const CLIENTS = 100;
const OBJECTS_PER_STEP = 50_000;
const DATA = { value: "v".repeat(VALUE_BYTES) };
const PODS = "/api/v1/namespaces/default/pods";
const CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
const LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

export interface LoadContext {
  readonly api: ApiServer;
  readonly etcdLoad: EtcdLoad;
  readonly scale: number;
  readonly objects: number;
  /** Measures `work`, which handles `count` objects, as one row of the results. */
  timed(title: string, count: number, work: () => Promise<unknown>): Promise<void>;
}

interface Resource {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
}

/** Each client has one request in flight. */
async function closedLoop(count: number, send: (index: number, client: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const run = async (client: number): Promise<void> => {
    while (next < count) await send(next++, client);
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => run(client)));
}

async function pods({ api, scale, timed }: LoadContext): Promise<void> {
  const count = Math.ceil(5000 * scale);
  const spec = { containers: [{ name: "main", image: "pause" }] };
  await timed("Pods created", count, () =>
    closedLoop(count, (index) => api.call("POST", PODS, { metadata: { name: `pod-${index}` }, spec })),
  );
  await timed("Pods deleted", count, () => closedLoop(count, (index) => api.call("DELETE", `${PODS}/pod-${index}`)));
}

/** Each client renews its own Lease, as a kubelet does. */
async function leases({ api, scale, timed }: LoadContext): Promise<void> {
  const count = Math.ceil(15_000 * scale);
  const latest: Resource[] = [];
  await closedLoop(CLIENTS, async (index) => {
    latest[index] = await api.call("POST", LEASES, { metadata: { name: `node-${index}` } });
  });
  const renew = async (index: number, client: number): Promise<void> => {
    // The API server skips an update that changes nothing, so each one has its own time.
    const spec = {
      holderIdentity: `node-${client}`,
      renewTime: new Date(index * 1000).toISOString().replace("Z", "000Z"),
    };
    latest[client] = await api.call("PUT", `${LEASES}/node-${client}`, { ...latest[client], spec });
  };
  await timed("Leases updated", count, () => closedLoop(count, renew));
  await closedLoop(CLIENTS, (index) => api.call("DELETE", `${LEASES}/node-${index}`));
}

async function configMaps({ api, scale, timed }: LoadContext): Promise<void> {
  const count = Math.ceil(10_000 * scale);
  const path = "/api/v1/namespaces/kube-public/configmaps";
  const { resourceVersion } = (await api.call<Resource>("GET", path)).metadata;
  const create = (index: number): Promise<unknown> =>
    api.call("POST", path, { metadata: { name: `object-${index}` }, data: DATA });
  await timed("ConfigMaps created and watched", count, async () => {
    const changes = new AddedObjects(api, path, resourceVersion);
    await Promise.all([changes.readUpTo(count), closedLoop(count, create)]);
    changes.close();
  });
}

/** Writes straight to the store. Through the API server, a million objects would take a quarter of an hour. */
async function objects({ api, etcdLoad, objects: count, timed }: LoadContext): Promise<void> {
  const first = await api.call<Resource>("POST", CONFIG_MAPS, { metadata: { name: "copy-000000000" }, data: DATA });
  await timed("Objects stored and watched", count, async () => {
    const changes = new AddedObjects(api, CONFIG_MAPS, first.metadata.resourceVersion);
    // In steps, because a watch cannot resume once it is further behind than the API server's cache reaches.
    for (let start = 1; start < count; start += OBJECTS_PER_STEP) {
      const end = Math.min(count, start + OBJECTS_PER_STEP);
      const flags = { first: start, total: end - start, clients: CLIENTS, connections: 6 };
      await Promise.all([changes.readUpTo(end - 1), etcdLoad.run("copies", api.etcdUrls, flags)]);
    }
    changes.close();
  });
  await timed("Objects listed", count, () => list(api, count));
  // That list came from the API server's cache. Only a restart makes it read everything from the store.
  await api.stop();
  await timed("Objects loaded at a restart", count, async () => {
    await api.start();
    // The API server refuses this request until its cache is full.
    await waitFor("filling the cache", 600_000, () =>
      api.call("GET", `${CONFIG_MAPS}?resourceVersion=0&labelSelector=none`),
    );
  });
}

async function list(api: ApiServer, count: number): Promise<void> {
  let listed = 0;
  let next = "";
  do {
    const page = await api.call<Resource & { items: unknown[] }>("GET", `${CONFIG_MAPS}?limit=10000&continue=${next}`);
    listed += page.items.length;
    next = page.metadata.continue ?? "";
  } while (next !== "");
  if (listed !== count) throw new Error(`The list has ${listed} objects instead of ${count}.`);
}

/** The loads by id. `pods` and `leases` delete what they create, so they can run twice. */
export const KUBERNETES_LOADS = { pods, leases, "config-maps": configMaps, objects };
