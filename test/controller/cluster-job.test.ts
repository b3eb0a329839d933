import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  applyCluster,
  awaitReady,
  deleteCluster,
  type JobOptions,
  readCluster,
} from "../../src/controller/cluster-job.ts";
import { CLUSTERS, Fixture } from "./reconcile/fixture.ts";

describe("the jobs of the Helm chart", () => {
  let fixture: Fixture;
  let options: JobOptions;
  beforeEach(async () => {
    fixture = await Fixture.start(1);
    options = { client: fixture.client, clock: fixture.clock, timeoutMs: 10_000 };
  });
  afterEach(() => fixture.close());

  /** Advances the clock until the promise is settled. */
  async function passing<T>(promise: Promise<T>): Promise<T> {
    const state = { settled: false };
    void promise
      .catch(() => {})
      .finally(() => {
        state.settled = true;
      });
    while (!state.settled) {
      if (fixture.clock.pending > 0) fixture.clock.advance(1_000);
      await new Promise((resolve) => setImmediate(resolve));
    }
    return promise;
  }

  it("read the cluster from a file, with the namespace in the file or the given one", async () => {
    const folder = await mkdtemp(join(tmpdir(), "synod-job-"));
    const file = join(folder, "x.yaml");
    await writeFile(
      file,
      "apiVersion: synod.dev/v1alpha1\nkind: PaxosCluster\nmetadata: {name: x}\nspec: {image: i}\n",
    );
    expect(await readCluster(file, "n")).toMatchObject({
      metadata: { name: "x", namespace: "n" },
      spec: { image: "i" },
    });
    await writeFile(file, "kind: Pod\nmetadata: {name: x}\n");
    await expect(readCluster(file, "n")).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    await expect(readCluster(join(folder, "none"), "n")).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    await rm(folder, { recursive: true });
  });

  it("apply it with the chart's own field manager, as soon as the API server knows the kind", async () => {
    let asked = 0;
    fixture.server.fault = () => (++asked <= 3 ? { status: asked === 2 ? 503 : 404 } : null);
    await passing(applyCluster(options, fixture.cluster));
    expect(asked).toBe(4);
    expect(fixture.server.writes.at(-1)?.query.get("fieldManager")).toBe("synod-chart");
  });

  it("give up after the timeout if the API server never knows the kind", async () => {
    fixture.server.fault = () => ({ status: 404 });
    await expect(passing(applyCluster(options, fixture.cluster))).rejects.toMatchObject({ outcome: "notFound" });
    expect(fixture.clock.nowMs()).toBeGreaterThanOrEqual(10_000);
  });

  it.each([400, 422])("end at once with the server's message if the resource is rejected: %i", async (status) => {
    const message = 'PaxosCluster.synod.dev "x" is invalid: spec.replicas: too few';
    fixture.server.fault = () => ({ status, body: { reason: "Invalid", message } });
    const failure = {
      code: "SYNOD_ERR_CLUSTER_REFUSED",
      message: `The PaxosCluster n/x was not applied. ${message}`,
    };
    await expect(passing(applyCluster(options, fixture.cluster))).rejects.toMatchObject(failure);
    expect(fixture.server.requests).toHaveLength(1);
  });

  it("wait up to 10 s for their RBAC rules to take effect", async () => {
    let asked = 0;
    fixture.server.fault = () => (++asked <= 3 ? { status: 403 } : null);
    await passing(applyCluster(options, fixture.cluster));
    expect(asked).toBe(4);
    const since = fixture.clock.nowMs();
    fixture.server.fault = () => ({ status: 403, body: { reason: "Forbidden", message: "no right to patch" } });
    const failure = {
      code: "SYNOD_ERR_CLUSTER_REFUSED",
      message: expect.stringContaining("no right to patch") as string,
    };
    await expect(passing(applyCluster({ ...options, timeoutMs: 120_000 }, fixture.cluster))).rejects.toMatchObject(
      failure,
    );
    expect(fixture.clock.nowMs() - since).toBe(10_000);
  });

  it("wait until the cluster is ready with its current spec, and report its condition after the timeout", async () => {
    const ready = (observedGeneration: number): void => {
      const conditions = [
        {
          type: "Ready",
          status: "True",
          reason: "AllMembersReady",
          message: "of the previous spec",
          observedGeneration,
        },
      ];
      fixture.server.put(CLUSTERS, {
        ...fixture.cluster,
        metadata: { ...fixture.cluster.metadata, generation: 2 },
        status: { conditions },
      } as never);
    };
    ready(1);
    await expect(passing(awaitReady(options, fixture.cluster))).rejects.toMatchObject({
      code: "SYNOD_ERR_TIMEOUT",
      message: expect.stringContaining("of the previous spec") as string,
    });
    ready(2);
    await passing(awaitReady(options, fixture.cluster));
  });

  describe("of a release", () => {
    const named = (release: string | null) => ({
      ...fixture.cluster,
      metadata: {
        ...fixture.cluster.metadata,
        ...(release === null ? {} : { annotations: { "synod.dev/release": release } }),
      },
    });
    const there = (release: string | null): void => void fixture.server.put(CLUSTERS, named(release) as never);

    it.each<[string, string | null, string]>([
      ["another release", "first", "belongs to the release first,"],
      ["no release", null, "was not created by a Helm release,"],
    ])("do not change a cluster of %s", async (_, owner, said) => {
      there(owner);
      const writes = fixture.server.writes.length;
      await expect(passing(applyCluster(options, named("second")))).rejects.toMatchObject({
        code: "SYNOD_ERR_CLUSTER_TAKEN",
        message: expect.stringContaining(said) as string,
      });
      expect(fixture.server.writes).toHaveLength(writes);
      await passing(applyCluster(options, named("second"), { takeOver: true }));
      expect(fixture.cluster.metadata.annotations).toEqual({ "synod.dev/release": "second" });
    });

    it("apply to its own cluster", async () => {
      there("second");
      await passing(applyCluster(options, named("second")));
      expect(fixture.cluster.metadata.annotations).toEqual({ "synod.dev/release": "second" });
    });

    it("delete only its own cluster", async () => {
      there("first");
      const place = { namespace: "n", name: "x" };
      expect(await passing(deleteCluster(options, place, { release: "second" }))).toBe("foreign");
      expect(fixture.server.get(CLUSTERS, "x")).toBeDefined();
      expect(await passing(deleteCluster(options, place, { release: "first" }))).toBe("gone");
      expect(fixture.server.get(CLUSTERS, "x")).toBeUndefined();
      expect(await passing(deleteCluster(options, place, { release: "first" }))).toBe("gone");
    });
  });

  it.each([
    ["helm", "gone"],
    ["helm-controller", "gone"],
    ["argocd-controller", "gone"],
    ["kubectl-client-side-apply", "notUninstalled"],
    ["kubectl", "notUninstalled"],
    ["kapp", "notUninstalled"],
  ])("delete it if %s created the job: %s", async (manager, outcome) => {
    const managedFields = [
      { manager, operation: "Update" },
      { manager: "kube-controller-manager", subresource: "status" },
    ];
    fixture.server.put("/apis/batch/v1/namespaces/n/jobs", { metadata: { name: "bye", managedFields } } as never);
    expect(await passing(deleteCluster(options, { namespace: "n", name: "x" }, { job: "bye" }))).toBe(outcome);
    expect(fixture.server.get(CLUSTERS, "x") === undefined).toBe(outcome === "gone");
  });

  it("delete it, and succeed if there is none", async () => {
    await passing(deleteCluster(options, { namespace: "n", name: "x" }));
    expect(fixture.server.get(CLUSTERS, "x")).toBeUndefined();
    await passing(deleteCluster(options, { namespace: "n", name: "x" }));
  });
});
