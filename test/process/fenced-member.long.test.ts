import { expect, it } from "vitest";
import { until, withCluster } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import { corruptLog } from "./corruption.ts";
import { synod, withNewMembers } from "../harness/process/separate-members.ts";

it("a member with a corrupt WAL is fenced, the others keep working, and `synod member replace` replaces it", () =>
  withCluster({ nodes: 3, disk: "real" }, (cluster) =>
    withNewMembers(cluster, ["x1"], async (newMember) => {
      const { name: leader, url } = await cluster.leader();
      const [broken = "", other = ""] = cluster.names.filter((name) => name !== leader);
      expect((await put(url, "k", "before")).status).toBe(200);
      await cluster.kill(broken);
      await corruptLog(cluster.dataDir(broken));
      await cluster.start(broken);
      expect(await cluster.status(broken)).toMatchObject({
        role: "fenced",
        fence: { reason: expect.stringContaining(".wal") },
      });
      expect(await get(cluster.node(broken).url, "k")).toMatchObject({ status: 503, code: "SYNOD_ERR_FENCED" });
      expect((await put(url, "k", "meanwhile")).status).toBe(200);
      // The leader must notice that this member does not answer, and refuse at once to transfer leadership to it.
      await until("the leader notices that the fenced member is gone", async () => {
        const { code } = await call(`${url}/v1/members/${broken}/transfer-leadership`, { method: "POST" });
        return code === "SYNOD_ERR_NO_SUCCESSOR" ? null : code;
      });

      const replace = ["member", "replace", broken, newMember.address, "--endpoint", url];
      expect(await synod(replace)).toEqual({ code: 0, output: expect.stringMatching(/x1 +voter/) });
      await newMember.untilServing();
      // The new member counts for the quorum, and the fenced one does not.
      await cluster.kill(other);
      expect((await put(newMember.url, "k", "after")).status).toBe(200);
      expect(await get(url, "k")).toMatchObject({ body: "after" });
      expect(await cluster.status(broken)).toMatchObject({ role: "fenced" });
    }),
  ));

it("`synod member replace` also replaces a lost learner, and a member is recognised by any name of its address", () =>
  withCluster({ nodes: 1, disk: "real" }, (cluster) =>
    withNewMembers(cluster, ["x1", "x2"], async (lost, newMember) => {
      const { url } = await cluster.leader();
      const member = (...args: readonly string[]) => synod(["member", ...args, "--endpoint", url]);
      const { port } = new URL(lost.url);
      expect(await member("add", "--learner", `localhost:${port}`)).toEqual({ code: 0, output: "x1 is a learner\n" });
      expect(await member("add", "--learner", lost.address)).toEqual({ code: 0, output: "x1 is a learner\n" });
      await lost.kill();
      const { code, output } = await member("replace", "x1", newMember.address);
      expect([code, output]).toEqual([
        0,
        expect.stringMatching(/removed x1\nx2 is a learner\n[^]*x2 +learner/) as string,
      ]);
      expect(output).not.toMatch(/x1 +learner/);
    }),
  ));
