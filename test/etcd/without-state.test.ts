import { expect, it, onTestFinished } from "vitest";
import { newBootstrapRecord } from "../../src/engine/cluster/bootstrap-record.ts";
import { drawClusterId } from "../../src/engine/cluster/cluster-id.ts";
import { memberId, slot } from "../../src/paxos/ids.ts";
import { NodeFileSystem } from "../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../src/engine/storage/directory/fence-file.ts";
import { startNode } from "../../src/etcd/process/start-node.ts";
import { METHODS } from "../../src/etcd/router.ts";
import { freePorts } from "../harness/free-ports.ts";
import { bootstrapAlone } from "../support/bootstrap-alone.ts";
import { temporaryDirectory } from "./command/machine.ts";
import { importEmptySnapshot } from "./snapshot/import-empty.ts";

/** These methods describe one member, so it may answer them without a leader. */
const ABOUT_ITSELF = ["maintenance/status", "maintenance/alarm", "maintenance/defragment"];

it.each(["empty", "fenced"])("a member that starts %s answers only about itself", async (state) => {
  const data = temporaryDirectory();
  const etcdListen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const start = () => startNode({ name: "a", data, listen: "127.0.0.1:0", etcdListen, logLevel: "silent" });
  if (state === "fenced") {
    const before = await start();
    await bootstrapAlone(before);
    await before.stop();
    await saveFence(new NodeFileSystem(), data, { kind: "forked", reason: "a forked log" });
  }
  const node = await start();
  onTestFinished(() => node.stop());
  const body = JSON.stringify({ key: btoa("k"), serializable: true });
  const routes = METHODS.flatMap(({ gatewayPath, streams }) => (streams ? [] : (gatewayPath ?? [])));
  const answered = routes.map(async (route) => {
    const response = await fetch(`http://${etcdListen}/v3/${route}`, { method: "POST", body });
    await response.text();
    return response.ok ? route : [];
  });
  const served = (await Promise.all(answered)).flat();
  expect(served).toContain("maintenance/status");
  expect(served.filter((route) => !ABOUT_ITSELF.includes(route))).toEqual([]);
});

it.each([true, false])("a member that waits for an import refuses clients (as etcd: %s)", async (asEtcd) => {
  const data = temporaryDirectory();
  const [other = "", listen = "", etcdListen = ""] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const peers = `a=${other},b=${listen}`;
  await importEmptySnapshot(data, "b", peers);
  const start = () => startNode({ name: "b", data, listen, peers, etcdListen, asEtcd, logLevel: "silent" });
  let node = await start();
  onTestFinished(() => node.stop());
  const body = JSON.stringify({ key: btoa("k"), serializable: true });
  const answers = () =>
    Promise.all(
      ["kv/range", "maintenance/status", "cluster/member/list", "lease/keepalive"].map(async (route) => {
        const response = await fetch(`http://${etcdListen}/v3/${route}`, { method: "POST", body });
        expect(await response.text(), route).toContain("has not joined its cluster yet");
      }),
    );
  await answers();

  // a adds b, and stops before it has sent the state.
  const id = memberId(node.service.identity().id);
  const voters = [{ id: "a".repeat(32), name: "a", address: other }];
  const record = newBootstrapRecord({ cluster: drawClusterId(), voters, nowMs: 0 });
  const configuration = { ...record.configuration, learners: [{ id, name: "b", address: listen }] };
  await node.service.bootstrap({ ...record, configuration, configurationSlot: slot(5) }, id);
  await answers();
  await node.stop();
  node = await start();
  await answers();
});
