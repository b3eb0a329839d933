import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { expect, it, onTestFinished } from "vitest";
import { ballotText } from "../../src/paxos/ballot.ts";
import { Controller } from "../../src/controller/controller.ts";
import { EventStreams } from "../../src/controller/member-api/event-streams.ts";
import type { LeaderInfo } from "../../src/controller/member-api/leader-info.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import { fetchKeyRing } from "../../src/controller/reconcile/key-secret.ts";
import { type RunningNode, startNode } from "../../src/etcd/process/start-node.ts";
import type { StoredObject } from "../support/fake-api-server.ts";
import { CORE, Fixture } from "./reconcile/fixture.ts";
import { systemClock } from "../../src/base/system/system-clock.ts";

/** Starts the member x-0 with the files of the cluster's Secret, as a kubelet does. */
async function startMember({ server }: Fixture): Promise<RunningNode> {
  const directory = await mkdtemp(join(tmpdir(), "synod-real-member-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const keyDir = join(directory, "key");
  await mkdir(keyDir);
  const files = server.get(`${CORE}/secrets`, "x-key")?.["data"] as Record<string, string>;
  for (const [name, data] of Object.entries(files)) await writeFile(join(keyDir, name), Buffer.from(data, "base64"));
  const options = { name: "x-0", data: join(directory, "data"), listen: "127.0.0.1:0", logLevel: "silent" };
  const node = await startNode({ ...options, keyDir, secure: true });
  onTestFinished(() => node.stop());
  return node;
}

/** Opens a member's event stream as the controller does. Resolves once it is open, with the first leader to come. */
function follow({ client }: Fixture, url: string): Promise<{ readonly info: Promise<LeaderInfo> }> {
  const info = Promise.withResolvers<LeaderInfo>();
  return new Promise((resolve) => {
    const streams = new EventStreams({
      clock: systemClock,
      urlOf: () => url,
      keysOf: () => fetchKeyRing(client, { namespace: "n", name: "x" }),
      onChange: () => resolve({ info: info.promise }),
      onElection: () => {},
      onLeader: (_, leader) => info.resolve(leader),
    });
    onTestFinished(() => streams.stop());
    streams.follow({ key: "n/x", name: "x-0", uid: "u", ip: "127.0.0.1" });
  });
}

async function startController({ server }: Fixture, node: RunningNode, identity: string): Promise<Controller> {
  const controller = new Controller({
    config: server.config,
    namespace: "n",
    lease: { namespace: "n", name: "synod" },
    identity,
    listen: { host: "127.0.0.1", port: 0 },
    log: pino({ level: "silent" }),
    plan,
    urlOf: () => node.url,
  });
  onTestFinished(() => controller.stop());
  await controller.start();
  return controller;
}

it("the controller understands the leader events of a real member, and reports the election once", async () => {
  const fixture = await Fixture.start(1);
  onTestFinished(() => fixture.close());
  const { server } = fixture;
  await fixture.reconciler().pass("n/x");
  const node = await startMember(fixture);
  const early = await follow(fixture, node.url);
  fixture.runPods();
  const controller = await startController(fixture, node, "a");

  const changed = await early.info;
  const { cluster, id, ballot, configuration } = node.service.status();
  const address = configuration.voters[0]?.address;
  expect(changed).toEqual({ cluster, leader: "x-0", memberId: id, address, round: ballot.round });
  expect(await (await follow(fixture, node.url)).info).toEqual(changed);

  const elections = (): readonly StoredObject[] =>
    [...server.objects.values()].filter((object) => object["reason"] === "LeaderElected");
  await server.until(() => elections().length > 0 && fixture.cluster.status?.leader === "x-0");
  const note = `x-0 was elected leader with the ballot ${ballotText(ballot)}, because it found no leader after its start.`;
  expect(elections()).toMatchObject([{ note }]);

  // A controller that starts after the election reports it under the same name, and with its true time.
  await controller.stop();
  const [first] = elections();
  for (const [path, object] of server.objects) if (object === first) server.objects.delete(path);
  await startController(fixture, node, "b");
  await server.until(() => elections().length > 0);
  expect(elections()).toMatchObject([
    { metadata: { name: first?.metadata.name }, eventTime: first?.["eventTime"], note, reportingInstance: "b" },
  ]);
});
