// The address of a cluster may lead to another cluster, or to a fork, between any two calls of an archiver.
import { describe, expect, it, vi } from "vitest";
import { readCatalog } from "../../../src/backup/archive/catalog.ts";
import { candidatesOf, chooseTimeline, recordChoice } from "../../../src/backup/archive/choose-timeline.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { put } from "../../store/helpers.ts";
import type { ModelCluster } from "../lifetime/cluster.ts";
import { Site } from "./site.ts";

const OTHER_CLUSTER = { code: "SYNOD_ERR_OTHER_CLUSTER" };

describe("a cluster that a restored one succeeds in its archive", () => {
  async function succeeded() {
    const site = new Site();
    const archiver = await site.archive();
    const { cluster } = site.own.record;
    const { slot, revision } = site.own.state;
    const restored = site.successor();
    Object.assign(restored.record.origin, { how: "restored", revision, ancestors: [{ cluster, slot, revision }] });
    await site.archive(restored);
    site.clock.advance(60_000);
    const candidates = async () => candidatesOf(await readCatalog(site.store)).map(({ id }) => id[0]);
    expect(await candidates()).toEqual(["b"]);
    return { site, archiver, candidates };
  }

  it("is a candidate again if it still serves, until a person chooses", async () => {
    const { site, archiver, candidates } = await succeeded();
    await archiver.save();
    expect(await candidates()).toEqual(["a", "b"]);
    const catalog = await readCatalog(site.store);
    await recordChoice(catalog, await chooseTimeline(catalog, "b".repeat(32)));
    site.clock.advance(60_000);
    await archiver.save();
    expect(await candidates()).toEqual(["b"]);
  });

  it("stays succeeded if only its archiver still runs", async () => {
    const { site, archiver, candidates } = await succeeded();
    vi.spyOn(site.own.service, "report").mockRejectedValue(new SynodError("SYNOD_ERR_NO_LEADER"));
    await archiver.save();
    expect(await candidates()).toEqual(["b"]);
  });
});

describe("a full backup", () => {
  it.each<[string, (site: Site) => ModelCluster[]]>([
    ["it comes from another cluster", (site) => [site.successor(), site.own]],
    ["another cluster answers right after it", (site) => [site.own, site.successor()]],
    ["the cluster went back in time just before it", ({ own }) => [own.copy(1), own.copy(1)]],
  ])("is discarded if %s", async (_name, answering) => {
    const site = new Site();
    const archiver = site.archiver();
    await archiver.copy();
    site.next = answering(site);
    await expect(archiver.save()).rejects.toMatchObject(OTHER_CLUSTER);
    expect(await site.backups()).toEqual([]);
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1"]);
  });

  it.each<[string, (site: Site) => unknown]>([
    ["another cluster was never in its state", (site) => (site.next = [site.found("b")])],
    ["the cluster no longer has the log after it", ({ own }) => own.forgetLog()],
  ])("is not taken again only because %s", async (_name, change) => {
    const site = new Site();
    await site.archive();
    site.own.write(put("key", "second"));
    const restarted = site.archiver();
    await restarted.copy();
    change(site);
    await restarted.save();
    expect(await site.backups()).toEqual(["a.1"]);
  });
});

describe("an archiver", () => {
  it("begins no timeline if another cluster answers while it looks for the end of its own", async () => {
    const site = new Site();
    await site.archive();
    site.next = [site.own, site.found("b")];
    await expect(site.archiver().copy()).rejects.toMatchObject(OTHER_CLUSTER);
  });

  it("waits three seconds for its own cluster, and then archives the one that answers", async () => {
    const site = new Site();
    const archiver = await site.archive();
    site.next = Array<ModelCluster>(100).fill(site.successor());
    site.clock.advance(2_999);
    await expect(archiver.copy()).rejects.toMatchObject(OTHER_CLUSTER);
    site.clock.advance(1);
    while ((await archiver.copy()) === "behind");
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1", "b.1"]);
  });

  // `copy` looks at the archive only after a pause, and `save` inspects it every ten seconds.
  it.each([
    ["copy", 3_000],
    ["save", 0],
  ] as const)("leaves its timeline when %s finds that a fork has extended it", async (task, pauseMs) => {
    const site = new Site();
    const archiver = await site.archive();
    site.clock.advance(10_000);
    await archiver.copy();
    const fork = site.own.copy(0);
    fork.write(put("key", "fork"));
    await site.archive(fork);
    site.clock.advance(pauseMs);
    await archiver[task]();
    site.own.write(put("key", "own"));
    while ((await archiver.copy()) === "behind");
    await archiver.save();
    expect(await site.backups()).toEqual(["a.1", "a.2"]);
  });
});
