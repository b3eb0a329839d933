// Runs one program for `measure.ts`, and sends it the result.
import { once } from "node:events";
import type { Program } from "./feature.ts";
import { FEATURES } from "./table.ts";

const [id, system, size, url = ""] = process.argv.slice(2);
const program = FEATURES.find((feature) => feature.id === id)?.[system as "synod" | "etcd"] as Program;
let start = process.cpuUsage();

async function begin(): Promise<void> {
  process.send?.("begin");
  await once(process, "message");
  start = process.cpuUsage();
}

await begin();
const result = await program({ url, size: Number(size), begin });
const { user, system: kernel } = process.cpuUsage(start);
const peakMib = process.resourceUsage().maxRSS / 1024;
process.send?.({ ...result, clientMs: (user + kernel) / 1_000, peakMib }, () => process.exit());
