import { EventEmitter, once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { DevFollower } from "../../../src/local/dev/dev-follower.ts";
import type { LocalNode } from "../../../src/local/local-node.ts";
import { serve } from "../../support/serve.ts";

/** Serves the status of a leader, and an event stream that stays open. */
function serveLeader(): Promise<string> {
  return serve(({ url }, response) => {
    if (url?.startsWith("/v1/events") === true)
      response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
    else response.end(JSON.stringify({ role: "leader" }));
  });
}

it("a former leader that restarts is no longer shown as the leader", async () => {
  const url = await serveLeader();
  let nodes: readonly LocalNode[] = [{ name: "n1", pid: 1, url, state: "running" }];
  let reachable = nodes;
  const cluster = Object.assign(new EventEmitter(), { list: () => nodes, reachable: () => reachable });
  const heard = new EventEmitter();
  const follower = new DevFollower(
    cluster,
    () => heard.emit("status"),
    () => {},
  );
  onTestFinished(() => follower.close());
  const roleOf = (): unknown => follower.nodes()[0]?.status?.role;
  while (roleOf() === undefined) await once(heard, "status");
  expect(roleOf()).toBe("leader");

  // Its next process has started, but is not listening yet.
  nodes = [{ name: "n1", pid: 2, url, state: "running" }];
  reachable = [];
  cluster.emit("change");
  expect(roleOf()).toBeUndefined();
});
