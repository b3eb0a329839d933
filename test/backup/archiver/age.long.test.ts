import { expect, it } from "vitest";
import { call, metric } from "../../harness/process/http.ts";
import { synod } from "../../harness/process/separate-members.ts";
import { end, withArchiving } from "./archiving.ts";

it("uploads nothing for a lease, and dates the next write without an archiver, across restarts", () =>
  withArchiving({ nodes: 3 }, async (site) => {
    const { cluster, client } = site;
    const archiver = site.start();
    const lease = await client.grantLease({ ttlMs: 600_000 });
    await site.roundTrip();
    const before = site.files();
    const { applied } = await client.status();
    const renew = async (): Promise<number> => {
      await client.renewLease(lease.id);
      return (await client.status()).applied;
    };
    await expect.poll(renew, { interval: 250 }).toBeGreaterThan(applied + 50);
    expect(site.files()).toEqual(before);
    expect((await site.status())?.unarchivedMs).toBe(0);

    await end(archiver, "SIGKILL");
    const sentMs = Date.now();
    await site.write();
    const answeredMs = Date.now();
    await site.until(({ unarchivedMs }) => unarchivedMs > 7_000);
    await site.write(200_000);
    for (const name of cluster.names) await cluster.kill(name);
    for (const name of cluster.names) await cluster.start(name);
    for (const { name, url } of cluster.list()) {
      await cluster.untilServing(name);
      const leastMs = Date.now() - answeredMs;
      const ageMs = Math.round(1_000 * (await metric(url, "synod_unarchived_age_seconds")));
      expect(ageMs).toBeGreaterThanOrEqual(leastMs);
      expect(ageMs).toBeLessThanOrEqual(Date.now() - sentMs);
    }
    expect((await synod(["status", "--endpoint", cluster.urls.join()])).output).toContain("run: synod backup forget");
    expect((await synod(["backup", "forget", "--endpoint", cluster.urls.join()])).code).toBe(0);
    await site.until(({ expected }) => !expected);
  }));

it("counts a change of etcd's users as a write", () =>
  withArchiving({ etcd: true }, async (site) => {
    const archiver = site.start();
    await site.roundTrip();
    archiver.child.kill("SIGSTOP");
    const url = `${(await site.client.status()).etcd}/v3/auth/role/add`.replace(/^(?!http)/, "http://");
    expect((await fetch(url, { method: "POST", body: '{"name":"reader"}' })).status).toBe(200);
    expect((await site.status())?.unarchivedMs).toBeGreaterThan(0);
    archiver.child.kill("SIGCONT");
    await site.until(({ unarchivedMs }) => unarchivedMs === 0);
  }));

it("refuses bad requests, and serves no log without a quorum", () =>
  withArchiving({ nodes: 2 }, async ({ cluster }) => {
    const { name, url } = await cluster.leader();
    expect((await call(`${url}/v1/log?slot=1`)).code).toBe("SYNOD_ERR_BAD_REQUEST");
    for (const report of [
      { name: "" },
      { name: "a", error: "\u001b[2J" },
      { name: "a", archived: { timelineNumber: 1, slot: 0, revision: 99, sinceMs: 0 } },
    ])
      expect((await fetch(`${url}/v1/archive`, { method: "POST", body: JSON.stringify(report) })).status).toBe(400);
    for (const retention of ["7", "6m"])
      expect((await synod(["backup", "run", "x", "--retention", retention])).output).toContain("with a unit");
    await cluster.pause(cluster.names.find((other) => other !== name) as string);
    expect((await fetch(`${url}/v1/log`)).status).toBeGreaterThanOrEqual(500);
  }));
