import { expect, it } from "vitest";
import { NodeFileSystem } from "../../src/engine/storage/disk/file-system.ts";
import { saveFence } from "../../src/engine/storage/directory/fence-file.ts";
import { Program } from "../harness/program.ts";
import { until, withCluster } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import { MAIN } from "../harness/paths.ts";

const KEYS = 30;
const valueOf = (index: number): string => `value ${index} `.padEnd(3_000, "v");

const recover = (data: string, ...flags: string[]): Program =>
  new Program([process.execPath, MAIN, "recover", "--data", data, ...flags]);

it("after the loss of two of three members the third becomes a new cluster with all its data, separate from the old one", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const { name: survivor, url } = await cluster.leader();
    for (let index = 0; index < KEYS; index++) expect((await put(url, `k${index}`, valueOf(index))).status).toBe(200);
    const before = await cluster.status(survivor);
    const data = cluster.dataDir(survivor);
    const early = recover(data, "--yes");
    expect(await early.ended).toBe(1);
    expect(early.output).toContain("SYNOD_ERR_DIRECTORY_LOCKED");

    for (const name of cluster.names) await cluster.kill(name);
    const unconfirmed = recover(data);
    expect(await unconfirmed.ended).toBe(1);
    expect(unconfirmed.output).toMatch(
      /At risk:.*Acknowledged writes after slot \d+ are lost.*SYNOD_ERR_BAD_REQUEST.*--yes/s,
    );
    const program = recover(data, "--yes");
    expect(await program.ended).toBe(0);
    expect(program.output).toMatch(
      new RegExp(
        `${survivor} as its first member.*cluster ${before.cluster}.*holds ${KEYS} keys at revision ${before.revision}`,
        "s",
      ),
    );

    await cluster.start(survivor);
    await cluster.untilServing(survivor);
    const after = await cluster.status(survivor);
    expect(after.cluster).not.toBe(before.cluster);
    expect(after.id).not.toBe(before.id);
    expect(after.configuration).toMatchObject({ voters: [{ name: survivor, id: after.id }], learners: [] });
    const own = cluster.node(survivor).url;
    for (let index = 0; index < KEYS; index++)
      expect((await get(own, `k${index}`)).body === valueOf(index), `k${index}`).toBe(true);

    // If the old members come back, they are still the old cluster, and the recovered member is not part of it.
    const others = cluster.names.filter((name) => name !== survivor);
    for (const name of others) await cluster.start(name);
    for (const name of others) await cluster.untilServing(name);
    const [other = ""] = others;
    const seen = await untilRefused(cluster.node(other).url, survivor);
    expect(seen).toMatch(/cluster|member id/);
    expect((await put(cluster.node(other).url, "k0", "old")).status).toBe(200);
    expect((await put(own, "k0", "new")).status).toBe(200);
    expect(await get(own, "k0")).toMatchObject({ body: "new" });
    expect(await get(cluster.node(other).url, "k0")).toMatchObject({ body: "old" });
  }));

it("refuses to make a second cluster while the other members still serve", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const [stopped = "", other = ""] = cluster.names;
    await cluster.kill(stopped);
    await cluster.untilServing(other);
    const program = recover(cluster.dataDir(stopped), "--yes");
    expect(await program.ended).toBe(1);
    expect(program.output).toMatch(
      /leads the old cluster. Nothing was changed. If that cluster works, start this member again/,
    );
    await cluster.start(stopped);
    await cluster.untilServing(stopped);

    await cluster.kill(stopped);
    await cluster.untilServing(other);
    await saveFence(new NodeFileSystem(), cluster.dataDir(stopped), { kind: "forked", reason: "it differs" });
    const forked = recover(cluster.dataDir(stopped), "--yes");
    expect(await forked.ended).toBe(1);
    expect(forked.output).toContain("Keep this directory");
    expect(forked.output).not.toMatch(/lost nothing|replace it/);
  }));

/** Waits until `peer` refuses a link to the member at `url`, and resolves with the reason. */
async function untilRefused(url: string, peer: string): Promise<string> {
  let reason = "";
  await until(`${url} is refused by ${peer}`, async () => {
    const { peers } = JSON.parse((await call(`${url}/v1/status`)).body) as {
      peers: { name: string; link: string; refused: string | null }[];
    };
    const found = peers.find(({ name }) => name === peer);
    expect(found?.link).not.toBe("up");
    reason = found?.refused ?? "";
    return reason === "" ? "not yet" : null;
  });
  return reason;
}
