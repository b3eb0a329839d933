import { mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findPorts } from "../../src/dev-cluster/ports.ts";
import { Program } from "../dev-cluster/harness.ts";
import { unpackPreviousRelease } from "../e2e/support/previous-release.ts";
import { type TestCluster, until, withCluster } from "./cluster.ts";
import { type Answer, call, get, put } from "./http.ts";

const REPOSITORY = join(import.meta.dirname, "../..");

/** The sources of the previous release, which knows only version 1 of the state. */
let previous = "";

beforeAll(async () => {
  previous = await mkdtemp(join(tmpdir(), "synod-previous-"));
  await unpackPreviousRelease(previous);
  await symlink(join(REPOSITORY, "node_modules"), join(previous, "node_modules"));
});

afterAll(() => rm(previous, { recursive: true }));

/** From its next start on, the node runs this release or the previous one. */
async function setRelease(name: string, release: "previous" | "this"): Promise<void> {
  const mark = join(previous, `old-${name}`);
  if (release === "previous") await writeFile(mark, "");
  else await rm(mark, { force: true });
}

/** Runs `body` on a cluster. The nodes in `old` run the previous release. */
async function withReleases(
  old: readonly string[],
  body: (cluster: TestCluster) => Promise<void>,
  keyed = false,
): Promise<void> {
  for (const name of ["n1", "n2", "n3"]) await setRelease(name, old.includes(name) ? "previous" : "this");
  const program = join(import.meta.dirname, "either-release.ts");
  await withCluster({ nodes: 3, disk: "real", program, keyed, env: { SYNOD_PREVIOUS_RELEASE: previous } }, body);
}

async function restart(cluster: TestCluster, name: string, release: "previous" | "this"): Promise<void> {
  await cluster.stop(name);
  await setRelease(name, release);
  await cluster.start(name);
  await cluster.untilServing(name);
}

/** A request that only version 2 of the state knows. */
const grantLease = (url: string): Promise<Answer> =>
  call(`${url}/v1/leases`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ttlMs: 600_000 }),
  });

const leaseOf = ({ body }: Answer): string => (JSON.parse(body) as { readonly id: string }).id;

const untilRaised = (cluster: TestCluster): Promise<void> =>
  until("every member has version 2 of the state", async () => {
    const statuses = await Promise.all(cluster.reachable().map(({ name }) => cluster.status(name)));
    const versions = statuses.map(({ stateVersion }) => stateVersion);
    return versions.every((version) => version === 2) ? null : `versions ${versions.join(", ")}`;
  });

/** A member outside of the managed cluster, with an empty folder. */
async function startAlone(
  release: "previous" | "this",
  name: string,
  ...options: readonly string[]
): Promise<{ readonly url: string }> {
  const sources = release === "previous" ? previous : REPOSITORY;
  const data = await mkdtemp(join(previous, `data-${name}-`));
  const [port] = await findPorts("127.0.0.1", [null]);
  const listen = `127.0.0.1:${port}`;
  const main = join(sources, "src/cli/main.ts");
  const flags = ["--name", name, "--data", data, "--listen", listen, ...options];
  const node = new Program([process.execPath, main, "node", ...flags]);
  onTestFinished(async () => {
    node.child.kill("SIGKILL");
    await node.ended;
  });
  await node.says(/"synod":"listening"/);
  return { url: `http://${listen}` };
}

/** Runs `synod bootstrap` of a release. */
async function bootstrap(release: "previous" | "this", record: string, url: string): Promise<string> {
  const main = join(release === "previous" ? previous : REPOSITORY, "src/cli/main.ts");
  const flags = ["--record", record, "--timeout", "10000", "--without-key"];
  const program = new Program([process.execPath, main, "bootstrap", url, ...flags]);
  await program.ended;
  return program.output;
}

describe("a rolling update from the previous release", () => {
  it("refuses new requests until every member knows them, and from then on no member can roll back", () =>
    withReleases(["n1", "n2", "n3"], async (cluster) => {
      const { url } = await cluster.leader();
      expect((await put(url, "before", "1")).status).toBe(200);

      await restart(cluster, "n1", "this");
      expect(await grantLease(cluster.node("n1").url)).toMatchObject({
        status: 503,
        code: "SYNOD_ERR_UPDATING",
        body: expect.stringMatching(/n2, n3|n3, n2/) as string,
      });
      // Until the last member is updated, each of them can roll back.
      await restart(cluster, "n1", "previous");
      for (const name of ["n1", "n2"]) await restart(cluster, name, "this");
      expect(await grantLease(cluster.node("n2").url)).toMatchObject({ code: "SYNOD_ERR_UPDATING" });
      expect((await put(cluster.node("n2").url, "between", "2")).status).toBe(200);
      await restart(cluster, "n3", "this");
      await untilRaised(cluster);

      const granted = await grantLease(cluster.node("n3").url);
      expect(granted.status).toBe(200);
      expect((await put(cluster.node("n1").url, `leased?lease=${leaseOf(granted)}`, "3")).status).toBe(200);

      for (const name of cluster.names) await cluster.kill(name);
      for (const name of cluster.names) {
        await setRelease(name, "previous");
        await expect(cluster.start(name)).rejects.toThrow(/SYNOD_ERR_VERSION.*format 2/s);
      }
      for (const name of cluster.names) {
        await setRelease(name, "this");
        await cluster.start(name);
      }
      await cluster.untilServing("n1");
      const values = await Promise.all(["before", "between", "leased"].map((key) => get(cluster.node("n1").url, key)));
      expect(values.map(({ body }) => body)).toEqual(["1", "2", "3"]);
    }));
});

describe("a new cluster", () => {
  it("knows all requests from its first slot on, even if a member dies right after the bootstrap", () =>
    withReleases([], async (cluster) => {
      await cluster.kill("n2");
      const { url } = await cluster.leader();
      expect((await grantLease(url)).status).toBe(200);
      expect((await cluster.status("n1")).cluster).toMatch(/^[0-9a-f]{32}-v2$/);
    }));

  it("with a member of the previous release starts like a cluster of that release", () =>
    withReleases(["n2"], async (cluster) => {
      const { cluster: id, stateVersion } = await cluster.status("n1");
      expect({ id, stateVersion }).toEqual({ id: expect.stringMatching(/^[0-9a-f]{32}$/) as string, stateVersion: 1 });
      await restart(cluster, "n2", "this");
      await untilRaised(cluster);
      const { url } = await cluster.leader();
      expect((await grantLease(url)).status).toBe(200);
      const newcomer = await startAlone("previous", "n4");
      const body = JSON.stringify({ address: new URL(newcomer.url).host });
      const headers = { "content-type": "application/json" };
      expect(await call(`${url}/v1/members`, { method: "POST", headers, body })).toMatchObject({
        status: 409,
        code: "SYNOD_ERR_VERSION",
      });
    }));

  it("can be created by the command of the previous release", async () => {
    const { url } = await startAlone("this", "n1");
    expect(await bootstrap("previous", join(previous, "old-record.json"), url)).toContain("created cluster");
    await until("the state is raised", async () => {
      const { status, code } = await grantLease(url);
      return status === 200 ? null : `${status} ${code}`;
    });
  });

  it("starts like one of the previous release if the operator holds the state version", async () => {
    const { url } = await startAlone("this", "n1", "--hold-state-version", "1");
    expect(await bootstrap("this", join(previous, "held-record.json"), url)).toMatch(/created cluster [0-9a-f]{32} /);
    await until("the member leads", async () => ((await put(url, "k", "v")).status === 200 ? null : "it does not"));
    expect(await grantLease(url)).toMatchObject({
      code: "SYNOD_ERR_UPDATING",
      body: expect.stringContaining("holdStateVersion") as string,
    });
  });

  it("is not completed by the command of the previous release, which does not know its record", async () => {
    const { url } = await startAlone("this", "n1");
    const record = join(previous, "new-record.json");
    expect(await bootstrap("this", record, url)).toMatch(/created cluster [0-9a-f]{32}-v2/);
    const late = await startAlone("previous", "n1");
    expect(await bootstrap("previous", record, late.url)).toContain("is not a bootstrap record. It was not changed.");
    const { cluster } = JSON.parse((await call(`${late.url}/v1/bootstrap`)).body) as { readonly cluster: unknown };
    expect(cluster).toBeNull();
  });
});
