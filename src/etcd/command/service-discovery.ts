import { hash } from "node:crypto";
import { addAbortListener } from "node:events";
import { posix } from "node:path";
import { asSentence } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { parsePeers, type Peer } from "../../engine/founding/peer-list.ts";
import { Code } from "../../net/grpc/call.ts";
import type { Attempt } from "../process/discover-peers.ts";
import { EtcdConnection, type EtcdCredentials, EtcdFailure } from "../import/etcd-connection.ts";
import { dialAddress } from "./urls.ts";

const OLDEST_FIRST = { sort_order: 1, sort_target: 2 };
/** The codes for a wrong password and for missing rights. */
const REFUSALS: readonly number[] = [Code.invalidArgument, Code.permissionDenied];

export interface DiscoveryService extends EtcdCredentials {
  readonly urls: readonly string[];
  readonly token: string;
  readonly timeoutMs: number;
}

/** etcd's v3 discovery: the member registers its entry, NAME=URL, in another cluster. The oldest entries count. */
export async function askService(service: DiscoveryService, own: string, attempt: Attempt): Promise<Peer[] | string> {
  const url = service.urls[attempt.number % service.urls.length] ?? "";
  const etcd = new EtcdConnection(url, service, service.timeoutMs);
  const listener = addAbortListener(attempt.signal, () => etcd.close());
  try {
    await etcd.logIn();
    return await register(etcd, posix.join("/_etcd/registry", service.token, "."), own);
  } catch (error) {
    if (!(error instanceof EtcdFailure)) throw error;
    const problem = `A request to the discovery service at ${url} failed: ${asSentence(error.message)}`;
    if (REFUSALS.includes(error.code)) throw badRequest(problem);
    return problem;
  } finally {
    listener[Symbol.dispose]();
    etcd.close();
  }
}

async function register(etcd: EtcdConnection, folder: string, own: string): Promise<Peer[] | string> {
  const size = await readSize(etcd, `${folder}/_config/size`);
  const range = { key: Buffer.from(`${folder}/members/`), range_end: Buffer.from(`${folder}/members0`) };
  const readEntries = () => readValues(etcd, { ...range, ...OLDEST_FIRST, limit: size });
  let entries = await readEntries();
  // A member that has restarted finds its entry, and so takes no second place.
  if (!entries.includes(own) && entries.length < size) {
    // This throws for a name or address that is taken. Such an entry would stop the others too.
    peersOf([...entries, own]);
    const key = `${folder}/members/${hash("sha256", own).slice(0, 16)}`;
    await etcd.call("KV/Put", { key: Buffer.from(key), value: Buffer.from(own) });
    entries = await readEntries();
  }
  if (entries.length < size) return `The discovery service has ${entries.length} of ${size} members.`;
  if (entries.includes(own)) return peersOf(entries);
  throw badRequest(
    "The cluster of this --discovery-token is full. To join it, use etcdctl member add and --initial-cluster-state=existing. A new cluster needs a new token.",
  );
}

async function readSize(etcd: EtcdConnection, key: string): Promise<number> {
  const size = Number((await readValues(etcd, { key: Buffer.from(key) }))[0]);
  if (Number.isInteger(size) && size >= 1 && size <= MAX_MEMBERS) return size;
  throw badRequest(`The discovery service needs a size from 1 to ${MAX_MEMBERS} in the key ${key}.`);
}

async function readValues(etcd: EtcdConnection, range: object): Promise<string[]> {
  return (await etcd.call("KV/Range", range)).kvs.map(({ value }) => Buffer.from(value).toString());
}

function peersOf(entries: readonly string[]): Peer[] {
  const withAddress = (entry: string): string => entry.replace(/(?<==).*/s, (urls) => dialAddress(urls.split(",")));
  return parsePeers(entries.map(withAddress).join());
}
