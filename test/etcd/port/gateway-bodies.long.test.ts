import { expect, onTestFinished, test } from "vitest";
import { SeparateMembers } from "../../../tools/harness/process/separate-members.ts";
import { EtcdProcess, findEtcd } from "../etcd-process.ts";
import { MALFORMED, WELL_FORMED } from "./gateway-bodies.ts";
import { Gateway } from "../../../tools/harness/etcd/gateway.ts";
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
    }),
);
