import dns from "node:dns/promises";
import { MemberClient, QUESTION_MS } from "../../engine/calls/member-client.ts";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { parsePeers, type Peer } from "../../engine/founding/peer-list.ts";
import type { Attempt } from "../process/discover-peers.ts";

/** Finds the founders in the SRV records of `service`. The records lack their names, so it asks each of them. */
export async function askDns(service: string, ownName: string, { fetch, signal }: Attempt): Promise<Peer[] | string> {
  const records = await dns.resolveSrv(service).catch((error: NodeJS.ErrnoException) => error);
  if (!Array.isArray(records)) return `It finds no SRV records for ${service} (${records.code}).`;
  const addresses = [...new Set(records.map(({ name, port }) => `${name.toLowerCase()}:${port}`))];
  if (addresses.length > MAX_MEMBERS) throw badRequest(`${service} has more than ${MAX_MEMBERS} SRV records.`);
  const entryOf = async (address: string): Promise<string> => {
    const { name } = await new MemberClient(`http://${address}`, { fetch, signal, timeoutMs: QUESTION_MS }).status();
    return `${name}=${address}`;
  };
  const entries = await Promise.all(addresses.map(entryOf)).catch((error: Error) => error);
  if (!Array.isArray(entries)) return `A new cluster needs all members of ${service}. ${entries.message}`;
  if (!entries.some((entry) => entry.startsWith(`${ownName}=`))) return `No SRV record of ${service} leads to it.`;
  return parsePeers(entries.join());
}
