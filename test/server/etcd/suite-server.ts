// Starts a new cluster of one member for the Kubernetes project's storage tests, prints the URL of its etcd port, and
// runs until SIGTERM. The environment says what a test needs.
import { join } from "node:path";
import { drawClusterId } from "../../../src/api/cluster-id.ts";
import { startNode } from "../../../src/server/process/start.ts";
import { slot } from "../../../src/paxos/ids.ts";
import { getQuery } from "../../../src/state/queries.ts";

const { SUITE_DATA_DIR = "", SUITE_CLIENT_URL = "", SUITE_CERT_FILE, SUITE_KEY_FILE } = process.env;
const [, amount, unit] = /^(\d+)(ms|s)$/.exec(process.env["SUITE_PROGRESS_INTERVAL"] ?? "") ?? [];

const { service, url } = await startNode({
  name: "n1",
  data: join(SUITE_DATA_DIR, "n1"),
  listen: "127.0.0.1:0",
  logLevel: "silent",
  etcdListen: new URL(SUITE_CLIENT_URL).host,
  ...(amount === undefined ? {} : { etcdProgressMs: Number(amount) * (unit === "s" ? 1_000 : 1) }),
  ...(SUITE_CERT_FILE && SUITE_KEY_FILE ? { etcdCertFile: SUITE_CERT_FILE, etcdKeyFile: SUITE_KEY_FILE } : {}),
});
const { id, name } = service.identity();
const configuration = { voters: [{ id, name, address: new URL(url).host }], learners: [], removed: [] };
await service.bootstrap({ cluster: drawClusterId(), configuration, configurationSlot: slot(0) }, id);
await new Promise((served) => service.read(getQuery(Buffer.from("any")), "linearizable", served));
console.log(SUITE_CLIENT_URL);
