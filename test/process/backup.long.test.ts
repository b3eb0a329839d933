import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { withCluster } from "../harness/process/cluster.ts";
import { get, put } from "../harness/process/http.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";

/**
 * Increments `x` and then `y` in a loop until it is aborted. `y` always equals `x` or is one behind. Resolves with the
 * last number.
 */
async function raiseBoth(url: string, signal: AbortSignal): Promise<number> {
  let number = 0;
  while (!signal.aborted) {
    number += 1;
    for (const key of ["x", "y"]) expect((await put(url, key, String(number))).status).toBe(200);
  }
  return number;
}

it("a backup under load has the state of one moment, and becomes a new cluster that no client can mistake for the old one", () =>
  SeparateMembers.use((restored) =>
    withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
      const { url, name: leader } = await cluster.leader();
      const follower = cluster.names.find((name) => name !== leader) as string;
      const acknowledged = await put(url, "before", "1");
      const end = new AbortController();
      const load = raiseBoth(url, end.signal);
      const file = join(restored.directory, "backup");
      const saved = await synod(["backup", "save", file, "--endpoint", cluster.node(follower).url]);
      expect(saved).toMatchObject({
        code: 0,
        output: expect.stringMatching(/Saved and checked \d+ keys? at revision/),
      });
      end.abort();
      const last = await load;
      const old = await get(url, "x");
      expect(Number(old.body)).toBe(last);

      const [port] = await freePorts(1);
      const member = ["--name", "a", "--data", join(restored.directory, "a"), "--address", `127.0.0.1:${port}`];
      expect(await synod(["backup", "restore", file, ...member])).toMatchObject({ code: 0 });
      const [own = ""] = await restored.start(["a"], { ports: [port as number] });
      expect((await put(own, "first", "1")).status).toBe(200);
      const [x, y, before] = await Promise.all(["x", "y", "before"].map((key) => get(own, key)));
      expect(before).toMatchObject({ body: "1", revision: acknowledged.revision });
      expect([0, 1]).toContain(Number(x?.body) - Number(y?.body));

      // The new cluster does not accept a revision that a client has seen after the backup.
      const stale = await put(own, `x?prevRevision=${old.revision}`, "stale");
      expect(stale).toMatchObject({ status: 412, code: "SYNOD_ERR_PRECONDITION" });
      expect((await put(own, "x", "new")).revision).toBeGreaterThan((old.revision as number) + 2 ** 32);

      const joined = await synod(["member", "add", new URL(url).host, "--endpoint", own]);
      expect(joined).toEqual({ code: 1, output: expect.stringContaining("SYNOD_ERR_ALREADY_BOOTSTRAPPED") });
    }),
  ));

it("a member that is cut off refuses to take a backup, and leaves no file", () =>
  SeparateMembers.use(({ directory }) =>
    withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
      const leader = await cluster.leader();
      const [asked = "", other = ""] = cluster.names.filter((name) => name !== leader.name);
      await cluster.stop(asked);
      expect((await put(leader.url, "missed", "1")).status).toBe(200);
      for (const name of [other, leader.name]) await cluster.stop(name);
      await cluster.start(asked);
      const file = join(directory, "backup");
      const { code, output } = await synod(["backup", "save", file, "--endpoint", cluster.node(asked).url]);
      expect([code, readdirSync(directory)]).toEqual([1, []]);
      expect(output).toContain("SYNOD_ERR_NO_LEADER");
    }),
  ));
