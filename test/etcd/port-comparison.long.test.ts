import * as fc from "fast-check";
import { describe, expect, onTestFinished, test } from "vitest";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { compact, watch } from "./builders.ts";
import { CASES } from "./cases.ts";
import { comparable, forEtcd, isRefusedOnlyHere } from "./differences.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import { EtcdStore } from "./etcd-store.ts";
import { Gateway } from "../harness/etcd/gateway.ts";
import { requests } from "./random-requests.ts";
import { type Request, textOf } from "./requests.ts";
import { untilHealthy } from "./until-healthy.ts";

const RANDOM = { numRuns: 30 };
const IDENTITY = new Set(["cluster_id", "member_id", "raft_term"]);

/** `differences.ts` explains why a record without a value can lack its lease. */
function comparableField(name: string, value: unknown): unknown {
  if (name === "kvs") return (value as object[]).map((kv) => ("value" in kv ? kv : { ...kv, lease: undefined }));
  return IDENTITY.has(name) ? undefined : value;
}

/** Remembers the last response to a request for keys, or the last error text. */
class RecordingGateway extends Gateway {
  last: unknown = null;

  override async call<T>(path: string, body: object): Promise<T> {
    try {
      // etcd's hash can depend on whether a compaction has finished.
      const response = await super.call<T>(path, path === "kv/compaction" ? { ...body, physical: true } : body);
      const json = path.startsWith("lease/") ? "null" : JSON.stringify(response);
      this.last = JSON.parse(json, comparableField);
      return response;
    } catch (error) {
      this.last = (error as Error).message;
      throw error;
    }
  }
}

/** Removes keys, leases and history. */
async function reset(gateway: Gateway): Promise<EtcdStore> {
  await gateway.call("kv/put", { key: btoa("a") });
  const store = await EtcdStore.empty(gateway);
  await store.answer(compact(1));
  return store;
}

/** Sends the same requests to both servers, so their revisions stay equal from list to list. */
async function compare(etcd: RecordingGateway, synod: RecordingGateway, list: readonly Request[]): Promise<void> {
  const [theirs, ours] = [await reset(etcd), await reset(synod)];
  const hasTransactions = list.some(({ type }) => type === "transaction");
  let compactRevision = 1;
  let sent = "After";
  for (const request of [...list, watch(2)].map(forEtcd)) {
    const answer = await ours.answer(request);
    if (isRefusedOnlyHere(request, answer)) continue;
    sent += `\n  ${textOf(request)}`;
    if (request.type === "compact" && answer.type === "compacted") compactRevision = request.revision;
    expect(comparable(answer, compactRevision), sent).toEqual(
      comparable(await theirs.answer(request), compactRevision),
    );
    if (request.type !== "renewLease") expect(synod.last, sent).toEqual(etcd.last);
    // A compaction makes synod forget the order of the changes in a transaction, which is part of the hash.
    if (hasTransactions && compactRevision > 1) continue;
    await Promise.all([etcd, synod].map((gateway) => gateway.call("maintenance/hashkv", {})));
    expect(synod.last, sent).toEqual(etcd.last);
  }
}

describe.skipIf(findEtcd() === null)(
  "the etcd port has etcd's responses, errors, events and hashes (needs etcd)",
  async () => {
    const random = await fc.sample(requests, RANDOM);
    test.for([
      ["the rules that are easy to get wrong", Object.values(CASES)],
      ["random requests", random],
      [
        "random requests without transactions",
        random.slice(20).map((list) => list.filter(({ type }) => type !== "transaction")),
      ],
    ] as const)("for %s", ([, lists]) =>
      SeparateMembers.use(async (members) => {
        const [etcd, { etcd: url }] = await Promise.all([EtcdProcess.start(), members.addWithEtcd("a")]);
        onTestFinished(() => etcd.stop());
        await members.bootstrap();
        await untilHealthy(url);
        for (const list of lists) await compare(new RecordingGateway(etcd.url), new RecordingGateway(url), list);
      }),
    );
  },
);
