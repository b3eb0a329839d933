import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import type { Fetch } from "../../engine/calls/http-call.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import { formatPeers, type Peer } from "../../engine/founding/peer-list.ts";
import { waitReporter } from "../../server/process/wait-reporter.ts";

/** It only limits the load: no timeout depends on it. */
const PAUSES = { firstMs: 100, mostMs: 2_000 };

export interface Attempt {
  /** Counts from 0. */
  readonly number: number;
  /** For calls to other members. */
  readonly fetch: Fetch;
  readonly signal: AbortSignal;
}

/** Returns all founders, or else why the member must wait. Throws if waiting cannot help. */
export type Discovery = (attempt: Attempt) => Promise<readonly Peer[] | string>;

/** Repeats `discovery` until it has the founders. Throws `SYNOD_ERR_STOPPING` once `signal` aborts. */
export async function discoverPeers(
  discovery: Discovery,
  fetch: Fetch,
  log: Logger,
  signal: AbortSignal = new AbortController().signal,
): Promise<readonly Peer[]> {
  const reportWait = waitReporter(log);
  for (let number = 0; !signal.aborted; number++) {
    const found = await discovery({ number, fetch, signal });
    if (typeof found !== "string") {
      log.info(`discovered the members ${formatPeers(found)}`);
      return found;
    }
    reportWait(found);
    await pause(backOffMs(PAUSES, number + 1, Math.random()), undefined, { signal }).catch(() => {});
  }
  throw new SynodError("SYNOD_ERR_STOPPING");
}
