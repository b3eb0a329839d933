// Runs three members with TLS as the store of a Kubernetes API server, and prints the flags for that server. Then it
// kills and restarts one member every 45 seconds, until Ctrl-C. Every other victim is the leader.
import { setTimeout as pause } from "node:timers/promises";
import { setDefaultCredentials } from "../../src/security/credentials/credentials.ts";
import { LocalCluster } from "../../src/local/local-cluster.ts";

const KILL_EVERY_MS = 45_000;
const DOWN_MS = 3_000;

const cluster = new LocalCluster({ nodes: 3, directory: ".synod/kubernetes", fresh: true, etcd: true, secure: true });
await cluster.startAll();
const files = cluster.credentials ?? "";
setDefaultCredentials(files);
await cluster.waitForLeader(KILL_EVERY_MS);
const urls = cluster.list().map(({ etcd }) => etcd?.replace("http:", "https:"));
console.log(`--etcd-servers=${urls.join(",")}`);
console.log(`--etcd-cafile=${files}/ca.crt --etcd-certfile=${files}/tls.crt --etcd-keyfile=${files}/tls.key`);

for (let round = 0; ; round++) {
  await pause(KILL_EVERY_MS - DOWN_MS);
  const leader = await cluster.waitForLeader(KILL_EVERY_MS);
  const { name } = round % 2 === 0 ? leader : (cluster.list().find((node) => node.name !== leader.name) ?? leader);
  await cluster.kill(name);
  console.log(`${new Date().toISOString()} killed ${name}${name === leader.name ? ", the leader" : ""}`);
  await pause(DOWN_MS);
  await cluster.start(name);
}
