import { setTimeout as pause } from "node:timers/promises";
import { until } from "../../test/harness/process/cluster.ts";
import { SeparateMembers } from "../../test/harness/process/separate-members.ts";
import { Gateway } from "../../test/harness/etcd/gateway.ts";
import { CATALOGUE, type Costly, fillForCatalogue, sendCostly, WATCHED_KEY } from "../../test/stress/catalogue.ts";
import type { Timed } from "./timed.ts";

/** The goal is 50 ms of CPU time. The rest allows for garbage collection, and for cores that others use too. */
const MAX_TURN_MS = 150;
const WRITE_EVERY_MS = 500;

/** The CPU time of the longest turn of the event loop, for each request of the catalogue. */
export async function* measureTurns(): AsyncGenerator<Timed> {
  const members = await SeparateMembers.create();
  try {
    const meter = { NODE_OPTIONS: `--import ${import.meta.resolve("./turn-meter.ts")}` };
    const urls = { etcd: (await members.addWithEtcd("a", [], meter)).etcd, own: members.urls[0] as string };
    await members.bootstrap();
    await fillForCatalogue(urls.etcd);
    for (const [name, costly] of Object.entries(CATALOGUE)) {
      const before = members.logOf("a").length;
      await send(name, costly, urls);
      const log = members.logOf("a").slice(before);
      const turns = [...log.matchAll(/"turnMs":(\d+)/g)].map(([, ms]) => Number(ms));
      yield { what: `the longest turn: ${name}`, ms: Math.max(0, ...turns), limitMs: MAX_TURN_MS };
    }
  } finally {
    await members.remove();
  }
}

/** Resolves when the member has done all the work. Throws if it has refused the work, whose time then says nothing. */
async function send(name: string, costly: Costly, urls: Record<Costly["port"], string>): Promise<void> {
  const write = () => new Gateway(urls.etcd).call("kv/put", { key: btoa(WATCHED_KEY) });
  const sending = sendCostly(costly, urls[costly.port]);
  // The writes give the watches something to deliver.
  while ((await Promise.race([sending, pause(WRITE_EVERY_MS)])) === undefined) await write();
  const { outcomes, receivedBytes } = await sending;
  const errors = [...outcomes.keys()].filter((outcome) => outcome !== "ok");
  if (costly.mayBeRefused !== true && (errors.length > 0 || receivedBytes === 0))
    throw new Error(`The member did not serve "${name}": ${errors.join(", ")}`);
  await until("the watches have ended", async () => {
    const metrics = await (await fetch(`${urls.own}/metrics`)).text();
    return /^synod_watches(\{.*\})? 0$/m.test(metrics) ? null : "some are open";
  });
  await write();
}
