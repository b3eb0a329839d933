import type { KubernetesObject } from "@kubernetes/client-node";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { KubeClient } from "../../../src/controller/kube/client.ts";
import { KubeError } from "../../../src/controller/kube/kube-error.ts";
import { FakeApiServer } from "../../support/fake-api-server.ts";

const MAPS = "/api/v1/namespaces/n/configmaps";
const PLACE = { kind: "ConfigMap", namespace: "n", name: "a" } as const;
const map = (data: Record<string, string>): KubernetesObject =>
  ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", namespace: "n" }, data }) as KubernetesObject;

describe("the Kubernetes client", () => {
  let server: FakeApiServer;
  let client: KubeClient;
  beforeEach(async () => {
    server = await FakeApiServer.start();
    client = new KubeClient(server.config);
  });
  afterEach(() => server.close());

  const failureOf = (promise: Promise<unknown>): Promise<KubeError> =>
    promise.then(
      () => {
        throw new Error("the call did not fail");
      },
      (error: unknown) => error as KubeError,
    );

  it("returns an object, or null if there is none", async () => {
    expect(await client.get(PLACE)).toBeNull();
    server.put(MAPS, map({ k: "v" }));
    expect(await client.get(PLACE)).toMatchObject({
      data: { k: "v" },
      metadata: { creationTimestamp: "2026-01-01T00:00:00Z" },
    });
  });

  it("applies with its own field manager and with force", async () => {
    await client.apply(map({ k: "v" }));
    const [{ query, contentType } = { query: new URLSearchParams(), contentType: "" }] = server.writes;
    expect([contentType, query.get("fieldManager"), query.get("force")]).toEqual([
      "application/apply-patch+yaml",
      "synod-controller",
      "true",
    ]);
  });

  it.each([
    [403, "forbidden"],
    [409, "conflict"],
    [410, "gone"],
    [422, "invalid"],
    [429, "unavailable"],
    [500, "unavailable"],
    [503, "unavailable"],
  ] as const)("maps HTTP %i to %s", async (status, outcome) => {
    server.fault = () => ({ status });
    expect(await failureOf(client.get(PLACE))).toMatchObject({ code: "SYNOD_ERR_KUBERNETES", outcome });
  });

  it("distinguishes an existing object from other conflicts", async () => {
    await client.create(map({}));
    expect((await failureOf(client.create(map({})))).outcome).toBe("alreadyExists");
  });

  it("reports a broken connection and an unreachable server as unavailable", async () => {
    server.fault = () => "cut";
    expect((await failureOf(client.get(PLACE))).outcome).toBe("unavailable");
    await server.close();
    expect((await failureOf(client.get(PLACE))).outcome).toBe("unavailable");
    server = await FakeApiServer.start();
  });

  it("changes and deletes an object only if its preconditions hold", async () => {
    const { uid, resourceVersion } = server.put(MAPS, map({ k: "v" })).metadata;
    expect((await failureOf(client.delete(PLACE, { uid: "another" }))).outcome).toBe("conflict");
    server.put(MAPS, map({ k: "w" }));
    expect((await failureOf(client.patch(PLACE, { metadata: { resourceVersion }, data: { k: "x" } }))).outcome).toBe(
      "conflict",
    );
    expect((await failureOf(client.patch(PLACE, { metadata: { uid: "another" }, data: { k: "x" } }))).outcome).toBe(
      "conflict",
    );
    await client.delete(PLACE, { uid });
    expect(server.get(MAPS, "a")).toBeUndefined();
    await client.delete(PLACE, { uid });
  });

  it("includes the server's message in errors, truncated and without headers or other parts of the body", async () => {
    server.fault = () => ({
      status: 422,
      body: { reason: "Invalid", message: `spec is wrong ${"x".repeat(5_000)}`, details: { causes: ["inner"] } },
    });
    const { message } = await failureOf(client.apply(map({})));
    expect(message).toContain("PATCH /api/v1/namespaces/n/configmaps/a: spec is wrong");
    expect(message.length).toBeLessThan(700);
    expect(message).not.toContain("inner");
  });

  it("ends a watch with the error that its listener throws", async () => {
    const stop = new AbortController();
    const watching = client.watch(
      { kind: "ConfigMap", namespace: "n" },
      {
        resourceVersion: "1",
        seconds: 60,
        signal: stop.signal,
        onEvent: () => {
          throw new Error("a listener's fault");
        },
      },
    );
    await server.until(() => server.watchCount === 1);
    server.put(MAPS, map({}));
    expect(await failureOf(watching)).toMatchObject({
      outcome: "unavailable",
      message: expect.stringContaining("a listener's fault"),
    });
  });

  it("reports a misspelt field as invalid, although the server blames itself", async () => {
    const message =
      'failed to create typed patch object (n/x; apps/v1, Kind=StatefulSet): .spec.template.spec.volumes[name="h"].emptyDir: expected map, got &{yes}';
    server.fault = () => ({ status: 500, body: { message } });
    expect((await failureOf(client.apply(map({})))).outcome).toBe("invalid");
  });

  it("lists huge objects in small pages, and refuses to keep all of them", async () => {
    const all = Array.from({ length: 10 }, () => map({ k: "v".repeat(1_000_000) }));
    server.fault = ({ query }) => {
      const from = Number(query.get("continue"));
      const to = from + Number(query.get("limit"));
      return {
        status: 200,
        body: { items: all.slice(from, to), metadata: { continue: to < all.length ? String(to) : "" } },
      };
    };
    const place = { kind: "ConfigMap", namespace: "n" } as const;
    expect((await client.list(place, {}, () => ({}))).items).toHaveLength(10);
    expect(server.requests.at(-1)?.query.get("limit")).toBe("5");
    expect((await failureOf(client.list(place))).message).toContain("too large");
  });
});
