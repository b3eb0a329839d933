import { progress } from "../measure.ts";
import type { BenchOptions } from "../options.ts";
import { MISSING, section } from "../report/report.ts";
import type { EtcdLoad } from "../systems/etcd-load.ts";
import { cpuSeconds, residentMib } from "../systems/process-facts.ts";
import type { System } from "../systems/system.ts";
import { ApiServer } from "./api-server.ts";
import { KUBERNETES_LOADS, type LoadContext } from "./loads.ts";

interface Row {
  readonly title: string;
  readonly perSecond: number;
  /** CPU time for one object, of all members and of the API server. It shows which of them is the limit. */
  readonly storeMicros: number;
  readonly apiMicros: number;
}

interface Result {
  readonly rows: readonly Row[];
  readonly memory: string;
}

const HEADINGS = [
  "Load",
  "synod",
  "etcd",
  "synod / etcd",
  "synod CPU µs",
  "etcd CPU µs",
  "API server CPU µs on synod",
  "on etcd",
];

/** Runs an API server on synod, and then one on etcd. Returns the results as Markdown. */
export async function compareKubernetes(
  systems: readonly System[],
  options: BenchOptions,
  folder: string,
  etcdLoad: EtcdLoad,
): Promise<string> {
  const results: Result[] = [];
  for (const system of systems) {
    const api = new ApiServer(system.etcdUrls(), folder);
    try {
      await api.start();
      results.push(await measure(system, { api, etcdLoad }, options));
    } finally {
      await api.stop();
    }
  }
  const table = (results[0]?.rows ?? []).map((synod, index) => cells(synod, results[1]?.rows[index]));
  const title = `Kubernetes (objects per second; ${options.objects} objects in the list)`;
  return [section(title, [HEADINGS, ...table]), ...results.map(({ memory }) => memory)].join("\n\n");
}

async function measure(
  system: System,
  { api, etcdLoad }: Pick<LoadContext, "api" | "etcdLoad">,
  { scale, objects, only }: BenchOptions,
): Promise<Result> {
  const rows: Row[] = [];
  const timed: LoadContext["timed"] = async (title, count, work) => {
    const before = { ms: performance.now(), store: system.cpuSeconds(), api: cpuSeconds(api.pid) };
    await work();
    const perSecond = (count * 1000) / (performance.now() - before.ms);
    const storeMicros = ((system.cpuSeconds() - before.store) * 1e6) / count;
    const apiMicros = ((cpuSeconds(api.pid) - before.api) * 1e6) / count;
    rows.push({ title, perSecond, storeMicros, apiMicros });
    progress(`${title} on ${system.name}: ${Math.round(perSecond)}/s`);
  };
  const warmUp: LoadContext = {
    api,
    etcdLoad,
    scale: scale / 4,
    objects,
    timed: async (_title, _count, work) => void (await work()),
  };
  await KUBERNETES_LOADS.pods(warmUp);
  await KUBERNETES_LOADS.leases(warmUp);
  for (const [id, load] of Object.entries(KUBERNETES_LOADS))
    if (only.has(id)) await load({ api, etcdLoad, scale, objects, timed });
  const members = system.memoryMib().join(", ");
  return {
    rows,
    memory: `Memory per member of ${system.name}: ${members} MiB. API server: ${residentMib(api.pid)} MiB`,
  };
}

function cells(synod: Row, etcd: Row | undefined): string[] {
  const both = (key: Exclude<keyof Row, "title">): string[] => [
    synod[key].toFixed(0),
    etcd?.[key].toFixed(0) ?? MISSING,
  ];
  const ratio = etcd === undefined ? MISSING : (synod.perSecond / etcd.perSecond).toFixed(2);
  return [synod.title, ...both("perSecond"), ratio, ...both("storeMicros"), ...both("apiMicros")];
}
