import { createInterface } from "node:readline";
import { waitFor } from "../systems/wait.ts";
import { VALUE_BYTES } from "../workloads.ts";
import type { ApiServer } from "./api-server.ts";

const CLIENTS = 100;
const PODS = "/api/v1/namespaces/default/pods";
const CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
const LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

export interface LoadContext {
  readonly api: ApiServer;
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

async function objects({ api, objects: count, timed }: LoadContext): Promise<void> {
  const { resourceVersion } = (await api.call<Resource>("GET", CONFIG_MAPS)).metadata;
  const data = { value: "v".repeat(VALUE_BYTES) };
  const create = (index: number): Promise<unknown> =>
    api.call("POST", CONFIG_MAPS, { metadata: { name: `object-${index}` }, data });
  await timed("Objects created and watched", count, () =>
    Promise.all([watch(api, resourceVersion, count), closedLoop(count, create)]),
  );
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

async function watch(api: ApiServer, since: string, count: number): Promise<void> {
  let version = since;
  // The API server ends a watch that falls behind.
  for (let seen = 0; seen < count;) {
    const input = await api.open("GET", `${CONFIG_MAPS}?watch=true&resourceVersion=${version}`);
    const lines = createInterface({ input });
    for await (const line of lines) {
      const { type, object } = JSON.parse(line) as { type: string; object: Resource };
      if (type !== "ADDED") throw new Error(`The watch failed: ${line}`);
      version = object.metadata.resourceVersion;
      if (++seen === count) break;
    }
    lines.close();
    input.destroy();
  }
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

/** The loads by id. All but `objects` delete what they create. */
export const KUBERNETES_LOADS = { pods, leases, objects };
