import { expect, onTestFinished, test } from "vitest";
import { findTool } from "../../tools/install/path.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { until, withCluster } from "../harness/process/cluster.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";

const program = findTool("prometheus");
const key = Buffer.from("a");
const WATCHES = '{grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}';
const OPEN_WATCHES = `sum(grpc_server_started_total${WATCHES}) - sum(grpc_server_handled_total${WATCHES})`;

/** These use every metric and label of etcd's alerts and dashboard, except for the commits of its database. */
const HEALTHY = [
  "sum(etcd_server_has_leader) == 3",
  "min(etcd_server_leader_changes_seen_total) >= 1",
  "sum(etcd_server_proposals_failed_total) == 0",
  `${OPEN_WATCHES} == 1`,
  'grpc_server_handled_total{grpc_method="Put",grpc_code="OK"} == 2',
  'grpc_server_handled_total{grpc_method="Put",grpc_code="InvalidArgument"} == 1',
  'grpc_server_handling_seconds_bucket{grpc_method="Put",grpc_type="unary",le="+Inf"} == 3',
  "count(histogram_quantile(0.99, etcd_disk_wal_fsync_duration_seconds_bucket) > 0) == 3",
  "count(histogram_quantile(0.99, etcd_network_peer_round_trip_time_seconds_bucket) > 0) == 6",
  "count(etcd_mvcc_db_total_size_in_bytes > 10000 < etcd_server_quota_backend_bytes) == 3",
  "etcd_mvcc_db_total_size_in_use_in_bytes == etcd_mvcc_db_total_size_in_bytes",
  "etcd_network_client_grpc_received_bytes_total > 10000 < 11000",
  "etcd_network_client_grpc_sent_bytes_total > 10000 < 11000",
  "sum(etcd_network_peer_sent_bytes_total) > 20000",
  "sum(etcd_network_peer_received_bytes_total) > 20000",
  "count(process_resident_memory_bytes) == 3",
  "sum(etcd_mvcc_put_total) == 6",
];

test.skipIf(program === null)("the metrics of etcd's alerts and dashboard tell the truth (needs prometheus)", () =>
  withCluster({ nodes: 3, disk: "real", etcd: true, electionTimeoutMs: 1_500 }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const targets = cluster.list().map(({ etcd }) => new URL(etcd ?? "").host);
    const prometheus = await Prometheus.start(program ?? "", [{ job_name: "etcd", static_configs: [{ targets }] }], []);
    onTestFinished(() => prometheus.stop());
    const untilTrue = (query: string): Promise<void> =>
      until(query, async () => ((await prometheus.query(query)).length > 0 ? null : "it is false"));
    const { name: leader } = await cluster.leader();
    const url = cluster.node(leader).etcd ?? "";
    const [client, watcher] = [new GrpcClient(url), new GrpcClient(url)];
    const watch = watcher.open("Watch/Watch");
    watch.send({ create_request: { key } });
    await watch.next();
    await client.call("KV/Put", { key, value: Buffer.alloc(10_000) });
    await new Gateway(url).call("kv/put", { key: btoa("b") });
    await expect(client.call("KV/Put", {})).rejects.toThrow("key is not provided");
    for (const query of HEALTHY) await untilTrue(query);

    watcher.close();
    await untilTrue(`${OPEN_WATCHES} == 0`);
    const [first = "", second = ""] = cluster.names.filter((name) => name !== leader);
    await cluster.kill(first);
    await untilTrue(`rate(etcd_network_peer_sent_failures_total{To="${first}"}[3s]) > 0.01`);
    await cluster.kill(second);
    await untilTrue("etcd_server_has_leader == 0");
    await expect(client.call("KV/Put", { key })).rejects.toThrow("no leader");
    await untilTrue("etcd_server_proposals_failed_total == 1");
    await untilTrue('grpc_server_handled_total{grpc_method="Put",grpc_code="Unavailable"} == 1');
    client.close();
  }),
);
