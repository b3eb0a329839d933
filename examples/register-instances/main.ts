import { hostname } from "node:os";
import { SynodClient } from "synod";

const name = `${hostname()}-${process.pid}`;
const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());

const client = new SynodClient();
// Usually the value is the address at which the instance serves.
const registration = await client.register(`instances/${name}`, "10.0.0.1:8080", { ttlMs: 5_000 });
console.log(`Registered as ${registration.key}.`);
for await (const { type, key } of client.watch("instances/", { current: true, signal: stop.signal })) {
  console.log(`${key} ${type === "delete" ? "is gone" : "is here"}.`);
}
await client.close();
