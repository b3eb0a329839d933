import { afterEach, expect, it } from "vitest";
import { requestTo } from "../../../src/console/server/link-token.ts";
import { connect, protect } from "../../etcd/logins/users.ts";
import { SYNOD, synod } from "../../harness/process/separate-members.ts";
import { clusterFile, Program, Scratch } from "../../harness/program.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

async function startDev(directory: string, ...flags: string[]) {
  const dev = new Program([...SYNOD, "dev", "--data", directory, "--nodes", "3", "--port", "0", ...flags]);
  const stop = () => (dev.child.kill("SIGTERM"), dev.ended);
  scratch.onClean(stop);
  await dev.says(/Ctrl-C stops everything/);
  const { nodes } = clusterFile(directory);
  const { url, etcd } = nodes[0] as (typeof nodes)[number] & { etcd: string };
  const anonymousPut = async (): Promise<number> =>
    (await fetch(`${url}/v1/kv/a`, { method: "PUT", body: "1" })).status;
  return { dev, stop, etcd, anonymousPut };
}

it("synod dev without --secure reopens its own cluster", async () => {
  const directory = scratch.directory();
  for (const [flags, status] of [
    [["--secure"], 426],
    [["--secure"], 426],
    [[], 200],
  ] as const) {
    const { stop, anonymousPut } = await startDev(directory, ...flags);
    expect(await anonymousPut()).toBe(status);
    await stop();
  }
});

it("the console and the commands of synod dev work after etcd's authentication is enabled", async () => {
  const directory = scratch.directory();
  const { dev, etcd, anonymousPut } = await startDev(directory);
  expect(await anonymousPut()).toBe(200);
  await protect(connect(etcd));
  expect(await anonymousPut()).toBe(401);

  const { url, headers } = requestTo(
    /http:\S+\/console\S+/.exec(dev.output)?.[0].replace("#", "?") ?? "",
    "/console/api/level",
  );
  expect(await (await fetch(url, { headers })).text()).toContain('"a"');
  for (const words of ["kill leader", "start", "add"])
    expect(await synod(["dev", ...words.split(" "), "--data", directory])).toMatchObject({ code: 0 });
});
