import { expect, onTestFinished, test } from "vitest";
import { SeparateMembers } from "../harness/process/separate-members.ts";
import { EtcdProcess, findEtcd } from "./etcd-process.ts";
import { untilHealthy } from "./until-healthy.ts";

type Step = readonly [path: string, body?: object];

/** Each server has its own ids. synod also repeats `message` as `error`, for clients that were written for etcd 3.5. */
const OWN = new Set(["header", "error"]);
const key = btoa("a");
const PROBES: readonly Step[] = [
  ["v3/maintenance/alarm", {}],
  ["v3/maintenance/alarm", { alarm: "CORRUPT" }],
  ["health"],
  ["health?exclude=NOSPACE"],
  ["v3/lease/grant", { ID: 1, TTL: 600 }],
  ["v3/kv/put", { key }],
  ["v3/kv/txn", { failure: [{ request_put: { key } }] }],
  ["v3/kv/txn", { success: [{ request_range: { key } }] }],
  ["v3/kv/range", { key }],
  ["v3/kv/txn", { success: [{ request_delete_range: { key } }] }],
  ["v3/kv/deleterange", { key }],
  ["v3/lease/revoke", { ID: 1 }],
  ["v3/kv/compaction", { revision: 1_000 }],
];

async function answer(url: string, [path, body]: Step): Promise<unknown> {
  const response = await fetch(`${url}/${path}`, body && { method: "POST", body: JSON.stringify(body) });
  return [response.status, JSON.parse(await response.text(), (name, value) => (OWN.has(name) ? undefined : value))];
}

test.skipIf(findEtcd() === null)("alarms that are raised by hand stop the same calls as in etcd", () =>
  SeparateMembers.use(async (members) => {
    const [etcd, { etcd: url }] = await Promise.all([EtcdProcess.start(), members.addWithEtcd("a")]);
    onTestFinished(() => etcd.stop());
    await members.bootstrap();
    await untilHealthy(url);
    for (const alarm of ["NOSPACE", "CORRUPT"])
      for (const action of ["ACTIVATE", "ACTIVATE", "DEACTIVATE", "DEACTIVATE"]) {
        const change: Step = ["v3/maintenance/alarm", { action, alarm, memberID: "18446744073709551614" }];
        for (const step of [change, ...PROBES])
          expect(await answer(url, step), JSON.stringify([action, alarm, step])).toEqual(await answer(etcd.url, step));
      }
  }),
);
