import { cpSync, renameSync, rmSync } from "node:fs";
import { expect, it } from "vitest";
import { startCluster } from "../../../src/local/testing/index.ts";
import { end, startArchiver, withArchiving } from "../../backup/archiver/archiving.ts";
import { Person } from "./person.ts";

it("reverts to a time in the archive, and refuses the archive of another cluster", () =>
  withArchiving({}, async (site) => {
    const { client, archive } = site;
    const person = new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() });
    site.start();
    await site.roundTrip();
    await client.put("p/a", "old");
    await client.put("p/leased", "", { ttlMs: 3_600_000 });
    await site.roundTrip();
    const time = new Date().toISOString();
    const { revision } = await client.delete({ prefix: "p/" });
    await client.compact(revision);
    await site.roundTrip();
    const line = "synod kv revert p/ --yes";
    expect(await person.run(`${line} --revision ${revision - 1}`, 1)).toMatch(/^SYNOD_ERR_COMPACTED.*--archive/);
    expect(await person.run(`${line} --time ${time}`, 1)).toMatch(/^SYNOD_ERR_COMPACTED.*does not reach.*--archive/);
    expect(await person.run(`${line} --time ${time} --archive ${archive}`)).toContain(
      `Chose revision ${revision - 1} `,
    );
    expect((await client.range("p/")).items).toMatchObject([{ key: "p/a", value: "old" }]);

    await using other = await startCluster();
    const refusal = await person.run(`${line} --time ${time} --archive ${archive} --endpoint ${other.endpoints[0]}`, 1);
    expect(refusal).toContain("The archive has nothing of cluster");
    expect(await other.client.get("p/a")).toBeNull();
  }));

it("lists the writes that the history has lost from the archive, each once", () =>
  withArchiving({}, async (site) => {
    const { client, archive } = site;
    const person = new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() });
    await client.put("p/kept", "0");
    site.start();
    await site.roundTrip();
    await client.put("p/a", "1");
    await site.roundTrip();
    const time = new Date().toISOString();
    for (const value of "23") await client.put("p/a", value);
    await client.compact((await client.put("p/a", "4")).revision);
    await site.roundTrip();
    await client.put("p/a", "5");
    const values = async (flags: string) =>
      (await person.run(`synod kv history p/ ${flags}`)).match(/(?<=\+ )\d/g)?.join("");
    expect(await values(`--archive ${archive}`)).toBe("543210");
    await using other = await startCluster();
    const elsewhere = `--endpoint ${other.endpoints[0]} --cluster ${(await client.status()).cluster}`;
    await site.roundTrip();
    expect(await values(`--archive ${archive} ${elsewhere}`)).toBe("543210");
    expect(await values(`--archive ${archive} --since ${time}`)).toBe("5432");
    expect(await person.run("synod kv history p/")).toMatch(
      /\+ 4.*before the history.*anonymous.*created p\/kept.*add --archive/s,
    );
  }));

it("lists the writes on both sides of a gap in the archive, and names what it has searched", () =>
  withArchiving({}, async (site) => {
    const { client, archive } = site;
    const first = site.start();
    await client.put("p/a", "1");
    await site.roundTrip();
    await end(first);
    // Keep the first range, and let a second archive begin later than it ends.
    for (const value of "23") await client.compact((await client.put("p/a", value)).revision);
    const second = startArchiver(`${archive}-2`, site.cluster.urls);
    await second.says(/Saved/);
    await end(second);
    cpSync(`${archive}-2`, archive, { recursive: true, force: false });
    await client.compact((await client.put("p/a", "4")).revision);
    const output = await new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() }).run(
      `synod kv history p/ --archive ${archive}`,
    );
    expect(output.match(/(?<=\+ )\d/g)?.join("")).toBe("431");
    expect(output).toMatch(/the archive gave 1 to \d+, \d+ to \d+\./);
  }));

it("finds a time at which the archiver was down, although another archive worked", () =>
  withArchiving({}, async (site) => {
    const person = new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() });
    const archiver = site.start();
    await site.roundTrip();
    await end(archiver);
    await startArchiver(`${site.archive}-2`, site.cluster.urls).says(/Saved/);
    await site.client.put("p/good", "");
    await site.until(({ unarchivedMs }) => unarchivedMs > 7_000);
    const line = `synod kv revert p/ --yes --time ${new Date().toISOString()} --archive ${site.archive}`;
    expect(await person.run(line, 1)).toMatch(/does not cover the time .* revision 2 /);
    await site.client.put("p/bad", "");
    site.start();
    await site.until(({ unarchivedMs }) => unarchivedMs === 0);
    expect(await person.run(line)).toContain("Chose revision 3 ");
    expect((await site.client.range("p/")).items).toMatchObject([{ key: "p/good" }]);
  }));

it("goes on with its copy once the archive has lost the point", () =>
  withArchiving({}, async (site) => {
    const { client, archive } = site;
    const person = new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() });
    const first = site.start();
    await site.roundTrip();
    const { revision } = await client.put("p/a", "old");
    const lines = [`--revision ${revision}`, `--time ${new Date().toISOString()}`].map(
      (point) => `synod kv revert p/ ${point} --archive ${archive}`,
    );
    await site.roundTrip();
    await client.delete("p/a");
    await site.roundTrip();
    for (const line of lines) await person.answer(line, () => client.put("p/a", "theirs"), 21);
    await end(first);
    // A new archive begins after the point, as a pruned one does.
    const second = startArchiver(`${archive}-2`, site.cluster.urls);
    await second.says(/Saved/);
    await end(second);
    rmSync(archive, { recursive: true });
    renameSync(`${archive}-2`, archive);
    for (const line of lines) {
      await client.delete("p/a");
      expect(await person.run(`${line} --yes`)).toContain("An earlier run has copied its keys.");
      expect((await client.get("p/a"))?.value).toBe("old");
      expect(await person.run(`${line} --yes`, 1)).toContain("does not cover");
    }
  }));
