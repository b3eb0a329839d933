import type { ClientConnection } from "../../src/client/connection.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { encodeCommand } from "../../src/state/commands.ts";
import { keysWithPrefix } from "../../src/state/key-range.ts";
import type { WatchLoad, WatchResult } from "./job.ts";
import { Latencies } from "./latencies.ts";
import { newValue, readStamp, writeStamp } from "./payload.ts";

/** The maximum number of puts in flight. */
const MAX_PENDING = 1_000;

/** Measures when the last watcher has heard of each put. The values of the puts carry their numbers. */
export async function runWatchLoad(connections: readonly ClientConnection[], load: WatchLoad): Promise<WatchResult> {
  const lastMs = new Float64Array(load.puts);
  const all = Promise.withResolvers<void>();
  let missing = load.puts * load.watchersOfEach;
  const onEvent = (value: Uint8Array): void => {
    lastMs[readStamp(value)] = performance.now();
    missing -= 1;
    if (missing === 0) all.resolve();
  };
  const watchers = Array.from({ length: load.prefixes * load.watchersOfEach }, (_, index) =>
    watch(
      connections[index % connections.length] as ClientConnection,
      prefixOf(index % load.prefixes),
      onEvent,
      all.reject,
    ),
  );
  const stopAll = await Promise.all(watchers);
  const startedMs = performance.now();
  await putAll(connections, load, startedMs);
  await all.promise;
  for (const stop of stopAll) stop();
  const lags = new Latencies(load.puts);
  const dueMs = (number: number): number => startedMs + (number / load.putsPerSecond) * 1_000;
  lastMs.forEach((ms, number) => lags.add(ms - dueMs(number)));
  const { p99Ms, maxMs } = lags.percentiles();
  return { p99Ms, maxMs };
}

function prefixOf(index: number): string {
  return `watch-${String(index).padStart(3, "0")}/`;
}

/** Resolves once the watch has begun, with a function that ends it. */
function watch(
  connection: ClientConnection,
  prefix: string,
  onEvent: (value: Uint8Array) => void,
  onFailure: (error: SynodError) => void,
): Promise<() => void> {
  const range = keysWithPrefix(new TextEncoder().encode(prefix));
  return new Promise((resolve) => {
    const stop = connection.watch(
      { ...range, from: null, previous: false },
      {
        begun: () => resolve(stop),
        changes: ({ changes }) => changes.forEach(({ record }) => record !== null && onEvent(record.value)),
        ended: onFailure,
      },
    );
  });
}

/** Sends put number n when n / rate seconds have passed, or later if too many wait for an answer. */
function putAll(
  connections: readonly ClientConnection[],
  { prefixes, puts, putsPerSecond }: WatchLoad,
  startedMs: number,
): Promise<void> {
  const keys = Array.from({ length: prefixes }, (_, index) => new TextEncoder().encode(`${prefixOf(index)}key`));
  const value = newValue();
  let sent = 0;
  let answered = 0;
  return new Promise((resolve, reject) => {
    const send = (): void => {
      const due = Math.min(puts, ((performance.now() - startedMs) / 1_000) * putsPerSecond, answered + MAX_PENDING);
      while (sent < due) {
        writeStamp(value, 0, sent);
        const key = keys[sent % prefixes] as Uint8Array;
        const command = encodeCommand({ type: "put", key, value, prevRevision: null, retry: { kind: "none" } });
        (connections[sent % connections.length] as ClientConnection).write(command, (outcome) => {
          if (outcome instanceof SynodError) return reject(outcome);
          answered += 1;
          if (answered === puts) resolve();
        });
        sent += 1;
      }
      if (sent < puts) setTimeout(send, 1);
    };
    send();
  });
}
