import { expect, it, onTestFinished } from "vitest";
import { NodeFileSystem } from "../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../src/engine/storage/directory/fence-file.ts";
import { startNode } from "../../src/etcd/process/start-node.ts";
import { METHODS } from "../../src/etcd/router.ts";
import { freePorts } from "../harness/free-ports.ts";
import { bootstrapAlone } from "../support/bootstrap-alone.ts";
import { temporaryDirectory } from "./command/machine.ts";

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
