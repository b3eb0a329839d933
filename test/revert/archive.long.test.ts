import { expect, it } from "vitest";
import { startCluster } from "../../src/testing/index.ts";
import { withArchiving } from "../archiver/archiving.ts";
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
