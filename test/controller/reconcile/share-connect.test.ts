import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { planSharedConnect } from "../../../src/controller/plan/connect-config-map-copies.ts";
import { remarksOn } from "../../../src/controller/plan/unmet-fields.ts";
import { observeSharedConnect } from "../../../src/controller/reconcile/observe-shared-connect.ts";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";
import { observe } from "../plan/observation.ts";
import { installation, resource } from "../plan/resource.ts";

const MAPS = "/api/v1/namespaces/shop/configmaps";
const NAME = "demo-connect.prod";
const FILES = { "ca.crt": "new", audience: "synod.dev/prod/demo" };

describe("the connect ConfigMap in another namespace", () => {
  let server: FakeApiServer;
  beforeEach(async () => {
    server = await FakeApiServer.start();
  });
  afterEach(() => server.close());

  it.each([
    ["is not created for a tenant", {}, undefined, undefined],
    ["is created if the installer allows that", { allow: ["connectConfigMaps"] }, undefined, FILES],
    ["is created for a cluster in the controller's namespace", { namespace: "prod" }, undefined, FILES],
    ["is filled if that namespace has created it", {}, {}, FILES],
    ["follows a new CA", {}, { ...FILES, "ca.crt": "old" }, FILES],
    ["keeps somebody else's data", { namespace: "prod" }, { url: "mine" }, { url: "mine" }],
  ])("%s", async (_, grants, before, after) => {
    if (before !== undefined) server.put(MAPS, { metadata: { name: NAME }, data: before } as never);
    const cluster = resource({ security: { access: [{ namespace: "shop", may: "read" }] } });
    const client = new KubeClient(server.config);
    const sharedConnect = await observeSharedConnect(client, cluster, FILES);
    const observed = observe({}, { cluster, installation: installation(grants), sharedConnect });
    const { actions, notices } = planSharedConnect(observed);
    for (const action of actions) if (action.type === "shareConnect") await client.apply(action.object);
    expect(server.get(MAPS, NAME)?.["data"]).toEqual(after);
    expect(notices).toHaveLength(after === FILES ? 0 : 1);
    expect(remarksOn(observed)).toEqual(notices.map(({ message }) => message));
  });
});
