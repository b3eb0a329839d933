import { expect, onTestFinished, test } from "vitest";
import { SeparateMembers } from "../../harness/process/separate-members.ts";
import { EtcdProcess, findEtcd } from "../etcd-process.ts";
import { MALFORMED, WELL_FORMED } from "./gateway-bodies.ts";
import { Gateway } from "../../harness/etcd/gateway.ts";
import { untilHealthy } from "../until-healthy.ts";

/** Sends all bodies. Returns those with an unexpected status, and the key `a` after each request. */
async function send(url: string): Promise<{ unexpected: string[]; stored: unknown[] }> {
  const unexpected = [];
  const stored = [];
  for (const request of [...WELL_FORMED, ...MALFORMED]) {
    const body = Buffer.from(request.body, "latin1");
    const response = await fetch(`${url}/v3/${request.path}`, { method: "POST", body });
    const text = await response.text();
    if (response.status !== (MALFORMED.includes(request) ? 400 : 200)) unexpected.push(`${request.body}: ${text}`);
    stored.push((await new Gateway(url).call<{ kvs: unknown }>("kv/range", { key: "YQ==" })).kvs);
  }
  return { unexpected, stored };
}

/** The answers to negative revisions in each place, before and after a compaction, and to numbers with exponents. */
async function oddNumbers(url: string): Promise<unknown[]> {
  const answers: unknown[] = [];
  const ask = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
    const { message, kvs, ID, TTL } = (await response.json()) as Record<string, unknown>;
    answers.push({ body, status: response.status, message, kvs, ID, TTL });
  };
  const [key, write] = ["YQ==", { request_put: { key: "YQ==" } }];
  for (const compacted of [2, 3]) {
    for (const revision of [-1, -7]) {
      const read = { request_range: { key, revision } };
      for (const steps of [[read], [write, read], [{ request_txn: { success: [read] } }]])
        for (const branch of ["success", "failure"]) await ask("kv/txn", { [branch]: steps });
      for (const bound of ["", "min_mod_", "max_mod_", "min_create_", "max_create_"])
        await ask("kv/range", { key, [`${bound}revision`]: revision });
      await ask("kv/compaction", { revision });
    }
    await ask("kv/compaction", { revision: compacted });
  }
  await ask("lease/grant", { TTL: "3e1", ID: "9.223372036854775807e18" });
  return answers;
}

test.skipIf(findEtcd() === null)(
  "the gateway refuses the JSON that etcd refuses, and stores the same (needs etcd)",
  () =>
    SeparateMembers.use(async (members) => {
      const [etcd, { etcd: url }] = await Promise.all([EtcdProcess.start(), members.addWithEtcd("a")]);
      onTestFinished(() => etcd.stop());
      await members.bootstrap();
      await untilHealthy(url);
      const [theirs, ours] = await Promise.all([send(etcd.url), send(url)]);
      expect(theirs.unexpected).toEqual([]);
      expect(ours).toEqual(theirs);
      expect(await oddNumbers(url)).toEqual(await oddNumbers(etcd.url));
    }),
);
