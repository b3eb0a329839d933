import { setTimeout as pause } from "node:timers/promises";
import { fetchStatus } from "../../engine/calls/member-client.ts";
import { patience, SLOWEST_CONNECTION_MS } from "../connect-timeouts.ts";
import { exchange } from "../../engine/calls/http-call.ts";

/** How long a member may take to respond on a fast link, in milliseconds. */
const PROBE_MS = 2_000;

/** How long to wait for one member's response before also trying the next. */
const PATIENCE_MS = 200;

/**
 * Picks the first ready member, skipping slow ones. Returns null if no member responds. If none is ready, for example
 * during an election, picks one that responds, so that its error explains the problem. Active members are preferred,
 * because a removed or fenced member knows nothing about the cluster.
 */
export async function chooseAmong(urls: readonly string[]): Promise<string | null> {
  const chosen = new AbortController();
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => chosen.abort());
  const others = patience(PROBE_MS);
  const asked: Promise<boolean | null>[] = [];
  for (const url of urls) {
    const answer = isReady(url, AbortSignal.any([chosen.signal, others.signal]));
    void answer.then((ready) => ready !== null && others.answered());
    asked.push(answer);
    if ((await Promise.race([answer, pause(PATIENCE_MS, null, { ref: false })])) === true) return url;
  }
  const late = asked.map(async (answer, index) => ((await answer) === true ? urls[index] : Promise.reject()));
  const ready = await Promise.any(late).catch(() => null);
  if (ready !== null && ready !== undefined) return ready;
  const answers = await Promise.all(asked);
  return await firstParticipating(urls.filter((_url, index) => answers[index] === false));
}

async function firstParticipating(urls: readonly string[]): Promise<string | null> {
  const participating = await Promise.all(urls.map(participates));
  return urls.find((_url, index) => participating[index]) ?? urls[0] ?? null;
}

async function participates(url: string): Promise<boolean> {
  const status = await fetchStatus(url, SLOWEST_CONNECTION_MS);
  return status !== null && status.cluster !== null && status.fence === null && status.role !== "removed";
}

/** Whether the member at `url` reports that it is ready. Null if it does not respond. */
async function isReady(url: string, signal: AbortSignal): Promise<boolean | null> {
  const call = { method: "GET", url: new URL("/readyz", url), timeoutMs: SLOWEST_CONNECTION_MS, signal } as const;
  const answer = await exchange(call).catch(() => null);
  return answer && answer.status === 200;
}
