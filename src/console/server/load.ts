import { setTimeout as pause } from "node:timers/promises";
import { send } from "../../engine/calls/http-call.ts";
import type { ClientLoad } from "../../api/types.ts";
import { SLOWEST_CONNECTION_MS } from "../../client/connect-timeouts.ts";

/** The time between the two samples from which the rates follow. */
export const SAMPLE_SECONDS = 2;
const MAX_ATTEMPTS = 20;

interface MemberLoad {
  readonly member: string;
  readonly clients: readonly ClientLoad[];
}

/** The requests of each client to one member during the sample. */
export async function loadOf(endpoint: string): Promise<MemberLoad> {
  const first = await ask(endpoint);
  await pause(SAMPLE_SECONDS * 1_000);
  let second = await ask(endpoint);
  // Behind a load balancer, each request can reach another member.
  for (let left = MAX_ATTEMPTS; second.member !== first.member && left > 0; left--) second = await ask(endpoint);
  if (second.member !== first.member) throw new Error(`${first.member} answered once, and then only other members.`);
  const earlier = new Map(first.clients.map((load) => [load.client, load]));
  const clients = second.clients.map((load) => {
    const since = (name: Exclude<keyof ClientLoad, "client">): number =>
      Math.max(0, load[name] - (earlier.get(load.client)?.[name] ?? 0));
    const [reads, writes, writtenBytes, watches] = [
      since("reads"),
      since("writes"),
      since("writtenBytes"),
      since("watches"),
    ];
    return { client: load.client, reads, writes, writtenBytes, watches };
  });
  return { member: first.member, clients };
}

async function ask(endpoint: string): Promise<MemberLoad> {
  const { body } = await send({ method: "GET", url: new URL("/v1/usage", endpoint), timeoutMs: SLOWEST_CONNECTION_MS });
  return JSON.parse(body.toString("utf8")) as MemberLoad;
}

/** Adds up the samples of all members, per second. The busiest client comes first, and idle ones are left out. */
export function ratesOf(loads: readonly ClientLoad[]): ClientLoad[] {
  const rates = [...Map.groupBy(loads, ({ client }) => client)].map(([client, parts]) => {
    const rate = (field: Exclude<keyof ClientLoad, "client">): number =>
      Math.ceil(parts.reduce((sum, part) => sum + part[field], 0) / SAMPLE_SECONDS);
    return {
      client,
      reads: rate("reads"),
      writes: rate("writes"),
      writtenBytes: rate("writtenBytes"),
      watches: rate("watches"),
    };
  });
  const requests = ({ reads, writes, watches }: ClientLoad): number => reads + writes + watches;
  return rates.filter((rate) => requests(rate) > 0).sort((a, b) => requests(b) - requests(a));
}
