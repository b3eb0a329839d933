import type { SynodClient, Watch } from "synod";
import { inTurn } from "./clients.ts";
import type { WatchLoad, WatchResult } from "./job.ts";
import { Latencies } from "./latencies.ts";
import { numberedValue, serialOf } from "./payload.ts";

/** The maximum number of puts in flight. */
const MAX_PENDING = 1_000;

/** Measures when the last watcher has heard of each put. The values of the puts carry their numbers. */
export async function runWatchLoad(clients: readonly SynodClient[], load: WatchLoad): Promise<WatchResult> {
  const lastMs = new Float64Array(load.puts);
  const watches = Array.from({ length: load.prefixes * load.watchersOfEach }, (_, index) =>
    inTurn(clients, index).watch(prefixOf(index % load.prefixes)),
  );
  let missing = load.puts * load.watchersOfEach;
  const listen = async (watch: Watch): Promise<void> => {
    for await (const { value } of watch) {
      lastMs[serialOf(value as string)] = performance.now();
      missing -= 1;
      if (missing === 0) for (const each of watches) each.close();
    }
  };
  await Promise.all(watches.map(({ begun }) => begun));
  const startedMs = performance.now();
  await Promise.all([...watches.map(listen), putAll(clients, load, startedMs)]);
  const lags = new Latencies(load.puts);
  const dueMs = (number: number): number => startedMs + (number / load.putsPerSecond) * 1_000;
  lastMs.forEach((ms, number) => lags.add(ms - dueMs(number)));
  const { p99Ms, maxMs } = lags.percentiles();
  return { p99Ms, maxMs };
}

function prefixOf(index: number): string {
  return `watch-${String(index).padStart(3, "0")}/`;
}

/** Sends put number n when n / rate seconds have passed, or later if too many wait for an answer. */
async function putAll(
  clients: readonly SynodClient[],
  { prefixes, puts, putsPerSecond }: WatchLoad,
  startedMs: number,
): Promise<void> {
  const keys = Array.from({ length: prefixes }, (_, index) => `${prefixOf(index)}key`);
  const all = Promise.withResolvers<void>();
  let sent = 0;
  let answered = 0;
  const count = (): void => {
    answered += 1;
    if (answered === puts) all.resolve();
  };
  const sendDue = (): void => {
    const due = Math.min(puts, ((performance.now() - startedMs) / 1_000) * putsPerSecond, answered + MAX_PENDING);
    for (; sent < due; sent++)
      inTurn(clients, sent).put(inTurn(keys, sent), numberedValue(sent)).then(count, all.reject);
  };
  const timer = setInterval(sendDue, 1);
  await all.promise.finally(() => clearInterval(timer));
}
