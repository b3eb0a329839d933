import { setTimeout as pause } from "node:timers/promises";
import type { ClientLoad } from "../../api/types.ts";
import { memberAt } from "./members.ts";
import type { MemberClient } from "../../engine/calls/member-client.ts";

/** The time between the two samples from which the rates follow. */
export const SAMPLE_SECONDS = 2;
const MAX_ATTEMPTS = 20;

/** The requests of each client to one member during the sample. */
export async function loadOf(endpoint: string): ReturnType<MemberClient["usage"]> {
  const member = memberAt(endpoint);
  const first = await member.usage();
  await pause(SAMPLE_SECONDS * 1_000);
  let second = await member.usage();
  // Ask again until both samples come from the same member, because the endpoint may be a load balancer.
  for (let left = MAX_ATTEMPTS; second.member !== first.member && left > 0; left--) second = await member.usage();
  if (second.member !== first.member) throw new Error(`${first.member} answered once, and then only other members.`);
  const earlier = new Map(first.clients.map((load) => [load.client, load]));
  const clients = second.clients.map((load) =>
    loadFrom(load.client, (counter) => Math.max(0, load[counter] - (earlier.get(load.client)?.[counter] ?? 0))),
  );
  return { member: first.member, clients };
}

/** Adds up the samples of all members, per second. The busiest client comes first, and idle ones are left out. */
export function ratesOf(loads: readonly ClientLoad[]): ClientLoad[] {
  const rates = [...Map.groupBy(loads, ({ client }) => client)].map(([client, parts]) =>
    loadFrom(client, (counter) => Math.ceil(parts.reduce((sum, part) => sum + part[counter], 0) / SAMPLE_SECONDS)),
  );
  const requests = ({ reads, writes, watches }: ClientLoad): number => reads + writes + watches;
  return rates.filter((rate) => requests(rate) > 0).sort((a, b) => requests(b) - requests(a));
}

function loadFrom(client: string, of: (counter: Exclude<keyof ClientLoad, "client">) => number): ClientLoad {
  return { client, reads: of("reads"), writes: of("writes"), writtenBytes: of("writtenBytes"), watches: of("watches") };
}
