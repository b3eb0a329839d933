// The witness in a pod. SIGUSR2 ends the load, and the verdict follows once the queues are empty.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { SynodClient } from "synod";
import { Witness } from "./witness.ts";

const client = new SynodClient({ timeoutMs: 60_000 });
const witness = new Witness();
await once(createServer(witness.receive).listen(8080), "listening");
const stopLoad = witness.load(client);
console.log("The witness listens.");
await once(process, "SIGUSR2");
await stopLoad();
while ((await client.range("jobs/")).count > 0) await pause(100);
console.log(JSON.stringify(witness.verdict()));
