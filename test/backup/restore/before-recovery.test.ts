import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { refuseIfServing } from "../../../src/backup/restore/refuse-if-serving.ts";
import type { RecoveryPlan } from "../../../src/backup/restore/recover.ts";
import { archiveRisks, risksOf } from "../../../src/backup/restore/recovery-risks.ts";
import { memberId, slot } from "../../../src/paxos/ids.ts";

const cluster = "c".repeat(32);
const PLAN: RecoveryPlan = {
  member: "a",
  cluster,
  others: [],
  slot: slot(9),
  knownChosen: slot(9),
  revision: 5,
  keys: 1,
  archived: false,
  missing: [],
  fence: null,
  corruption: [],
  walCorrupt: false,
};

it.each<[Partial<RecoveryPlan>, number | undefined, string[]]>([
  [{}, undefined, []],
  [
    { fence: { kind: "corrupt", reason: "1.wal" }, corruption: ["1.wal", "2.wal"] },
    undefined,
    ["fenced", "corrupt: 2.wal"],
  ],
  [{ walCorrupt: true }, undefined, ["intact parts"]],
  [{ knownChosen: slot(8) }, undefined, ["Slots 9 to 9"]],
  [{ missing: [slot(4)] }, undefined, ["starting with 4"]],
  [{ archived: true }, undefined, ["Add --archive"]],
  [{ archived: true }, 5, []],
  [{ archived: true }, 6, ["The archive is newer"]],
])("a recovery with %j and an archive up to %s warns of %j", (facts, archiveEnd, warnings) => {
  const plan = { ...PLAN, ...facts };
  expect([...risksOf(plan), ...archiveRisks(plan, archiveEnd)]).toEqual(
    ["after slot 9", ...warnings].map((part) => expect.stringContaining(part)),
  );
});

it.each([
  [{ cluster, leader: "b" }, {}, "b leads the old cluster"],
  [{ cluster, leader: "a" }, {}, "go on"],
  [{ cluster, leader: null }, {}, "go on"],
  [{ cluster: "d".repeat(32), leader: "b" }, { ready: true }, "go on"],
  [null, { ready: true }, "still has a quorum"],
  [null, { ready: false }, "go on"],
  [null, { code: "SYNOD_ERR_TLS_REQUIRED" }, "may have a quorum"],
])("a peer with the status %j and the readiness %j means: %s", async (status, readiness, verdict) => {
  const id = memberId("b".repeat(32));
  const server = createServer(({ url }, response) => {
    if (url === "/readyz") response.end(JSON.stringify(readiness));
    else response.writeHead(status ? 200 : 401).end(JSON.stringify(status && { id, name: "b", ...status }));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const others = [{ id, name: "b", address: `127.0.0.1:${(server.address() as AddressInfo).port}` }];
  expect(await refuseIfServing({ ...PLAN, others }, 60_000).then(() => "go on", String)).toContain(verdict);
});
