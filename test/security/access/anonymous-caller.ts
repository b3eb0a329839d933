// Asks for the key `secret` on every port of the member at the given host, without credentials. Prints what came of it.
import { SynodClient } from "../../../src/client/client.ts";
import { Gateway } from "../../harness/etcd/gateway.ts";
import { GrpcClient } from "../../harness/etcd/grpc-client.ts";

const [own, etcd] = [7400, 2379].map((port) => `http://${process.argv[2]}:${port}`) as [string, string];
const REFUSED = /SYNOD_ERR_(TLS_REQUIRED|UNAUTHENTICATED)|permission denied|user name is empty|only on its own machine/;

const calls = {
  http: async () => (await fetch(`${own}/v1/kv/secret`)).text(),
  webSocket: async () => {
    const client = new SynodClient({ endpoints: [own], timeoutMs: 3_000 });
    client.on("warning", () => {});
    return (await client.get("secret"))?.value;
  },
  gateway: async () => {
    const { kvs } = await new Gateway(etcd).call<{ kvs: { value: string }[] }>("kv/range", { key: btoa("secret") });
    return atob(kvs[0]?.value ?? "");
  },
  grpc: async () => (await new GrpcClient(etcd).call("KV/Range", { key: Buffer.from("secret") })).kvs[0].value,
  probes: async () => {
    const urls = [`${own}/readyz`, `${own}/metrics`, `${etcd}/health`, `${etcd}/metrics`];
    const statuses = await Promise.all(urls.map(async (url) => (await fetch(url)).status));
    return statuses.every((status) => status === 200) ? "served" : statuses.join();
  },
};

const outcomes = await Promise.all(
  Object.entries(calls).map(async ([port, call]) => {
    const answer = await call().catch(({ code, message }) => `${code} ${message}`);
    return [port, REFUSED.test(answer) ? "refused" : answer];
  }),
);
process.stdout.write(JSON.stringify(Object.fromEntries(outcomes)), () => process.exit());
