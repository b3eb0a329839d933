import { hostname } from "node:os";
import { SynodClient } from "synod";

const name = `${hostname()}-${process.pid}`;
const client = new SynodClient();
// Usually the value is the address at which the instance serves.
await using registration = await client.register(`instances/${name}`, "10.0.0.1:8080", { ttlMs: 5_000 });
// Until here, a signal just ends the process. From here on, `close` deletes the key and ends the watch.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void client.close());
console.log(`Registered as ${registration.key}.`);
for await (const { type, key } of client.watch("instances/", { current: true })) {
  console.log(`${key} ${type === "delete" ? "is gone" : "is here"}.`);
}
