import { ControllerMetrics } from "../../src/controller/metrics.ts";
import { EtcdMetrics } from "../../src/etcd/metrics/etcd-metrics.ts";
import { MemberMetrics } from "../../src/server/metrics/metrics.ts";
import { peer, SAMPLE } from "./member-sample.ts";
import { StoreMetrics } from "../../src/server/metrics/store-metrics.ts";

export interface MetricFamily {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  /** The values of each label, without the label of a histogram's buckets. */
  readonly labels: ReadonlyMap<string, ReadonlySet<string>>;
}

/** The families of a scrape in Prometheus' text format. */
function familiesOf(text: string): MetricFamily[] {
  const families = text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)((?:\n\w.*)*)/gm);
  return [...families].map(([, name = "", help = "", type = "", series = ""]) => {
    const labels = new Map<string, Set<string>>();
    for (const [, label = "", value = ""] of series.matchAll(/(\w+)="([^"]*)"/g))
      if (label !== "le") labels.getOrInsert(label, new Set()).add(value);
    return { name, type, help, labels };
  });
}

/** The metrics of a member and a controller. A label appears only with a series, so each metric gets one. */
export async function exposedFamilies(): Promise<MetricFamily[]> {
  const member = new MemberMetrics(() => ({ ...SAMPLE, peers: [peer("m2", { lagSlots: 1 })] }));
  member.messagesDropped("paxos");
  new StoreMetrics(member, () => SAMPLE).watchEnded("SYNOD_ERR_STOPPING");
  const cluster = {
    metadata: { name: "demo", namespace: "apps", uid: "u", generation: 1 },
    spec: {
      replicas: 3,
      image: "synod:1",
      storage: { size: "1Gi" },
    },
    status: {
      conditions: [{ type: "Degraded", status: "True", reason: "NoLeader", message: "", lastTransitionTime: "" }],
    },
  } as const;
  const sample = { clusters: [cluster], queueDepth: 0, working: 0, leaseHeld: true, eventStreams: 0 };
  const controller = new ControllerMetrics(() => sample);
  controller.actionEnded("apply", "ok");
  controller.actionEnded("apply", "failed");
  controller.requested("get", "Pod");
  const scrapes = await Promise.all([member.scrape(), controller.scrape()]);
  member.close();
  controller.close();
  return scrapes.flatMap(({ text }) => familiesOf(text));
}

/** The metrics that the etcd port adds. */
export async function etcdFamilies(): Promise<MetricFamily[]> {
  const metrics = new EtcdMetrics();
  metrics.calls.begin({ path: "/etcdserverpb.KV/Put", kind: "unary" });
  metrics.roundTrip("m2", 0);
  const own = { hasLeader: true, database: { usedBytes: 0, quotaBytes: 0 }, keyWrites: { puts: 0, deletes: 0 } };
  return familiesOf(await metrics.scrape({ ...SAMPLE, ...own, peers: [peer("m2", {})] }));
}
