import { expect, it } from "vitest";
import { startCluster } from "../../../src/testing/index.ts";
import { end, withArchiving } from "../archiver/archiving.ts";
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
    expect(await person.run(`${line} --time ${time}`, 1)).toContain("need --archive");
    expect(await person.run(`${line} --time ${time} --archive ${archive}`)).toContain(
      `Chose revision ${revision - 1} `,
    );
    expect((await client.range("p/")).items).toMatchObject([{ key: "p/a", value: "old" }]);

    await using other = await startCluster();
    const refusal = await person.run(`${line} --time ${time} --archive ${archive} --endpoint ${other.endpoints[0]}`, 1);
    expect(refusal).toContain("The archive has nothing of cluster");
    expect(await other.client.get("p/a")).toBeNull();
  }));

it("refuses a time at which the archiver was behind, also after it has caught up", () =>
  withArchiving({}, async (site) => {
    const person = new Person({ SYNOD_ENDPOINT: site.cluster.urls.join() });
    const archiver = site.start();
    await site.roundTrip();
    await end(archiver);
    await site.client.put("p/good", "");
    await site.until(({ unarchivedMs }) => unarchivedMs > 7_000);
    const line = `synod kv revert p/ --yes --time ${new Date().toISOString()} --archive ${site.archive}`;
    expect(await person.run(line, 1)).toMatch(/does not cover the time .* revision 2 /);
    site.start();
    await site.until(({ unarchivedMs }) => unarchivedMs === 0);
    expect(await person.run(line, 1)).toMatch(/was behind.* from 2 to 3/);
    expect(await site.client.get("p/good")).not.toBeNull();
  }));
