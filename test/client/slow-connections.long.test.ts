import { EventEmitter, once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { run } from "../../tools/programs.ts";
import { DevFollower } from "../../src/local/dev/dev-follower.ts";
import { readMembers } from "../../src/console/server/members.ts";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";
import { MAIN } from "../harness/paths.ts";
import { serve } from "../support/serve.ts";
import { chooseAmong } from "../../src/client/admin/choose-member.ts";

let cluster: Cluster;
beforeAll(async () => void (cluster = await startCluster({ members: 3 })));
afterAll(() => cluster.close());

/** The members, behind links that deliver each request this late. */
async function behind(delayMs: number) {
  const sockets: Socket[] = [];
  const open = async (endpoint: string): Promise<string> => {
    const server = createServer((socket) => {
      sockets.push(socket);
      const member = connect(Number(new URL(endpoint).port), "127.0.0.1").on("error", () => {});
      member.pipe(socket.on("error", () => {}).on("close", () => member.destroy()));
      socket.on("data", (bytes) => setTimeout(() => member.write(bytes), delayMs));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  const endpoints = await Promise.all(cluster.endpoints.map(open));
  const nodes = endpoints.map((url, index) => ({ name: `n${index + 1}`, url, pid: null, state: "running" as const }));
  return { endpoints, nodes, sockets };
}

it.each([1, 3])("a client with %i endpoints writes, and tries each at most twice", async (count) => {
  const { endpoints, sockets } = await behind(2_200);
  await using client = cluster.connect({ endpoints: endpoints.slice(0, count) });
  await client.put("a", "1", { timeoutMs: 20_000 });
  expect(sockets.length).toBeLessThanOrEqual(2 * count);
});

it("a silent endpoint gets one attempt at a time", async () => {
  let [open, most, refusals] = [0, 0, 0];
  const silent = await serve(({ socket }) => {
    most = Math.max(most, (open += 1));
    socket.once("end", () => (open -= 1));
  });
  const refusing = await serve((_request, response) => response.writeHead(503).end(String((refusals += 1))));
  await using client = cluster.connect({ endpoints: [silent, refusing] });
  client.get("a", { timeoutMs: Infinity }).catch(() => {});
  await expect.poll(() => refusals).toBeGreaterThan(4);
  expect(most).toBe(1);
});

it.each([
  ["kv put a 1", /revision/],
  ["lock a -- echo held", /held/],
  ["member list", /n3/],
  ["status", /(2\/2[^]*){3}/],
])("synod %s works", async (command, output) => {
  const env = { ...process.env, SYNOD_ENDPOINT: (await behind(2_200)).endpoints.join() };
  expect(await run(process.execPath, [MAIN, ...command.split(" ")], { env, timeout: 60_000 })).toMatch(output);
});

it("a command gives up on a silent member after one request", async () => {
  let asked = 0;
  expect(await chooseAmong(["http://127.0.0.1:1", await serve(() => (asked += 1))])).toBeNull();
  expect(asked).toBe(1);
});

it("the console shows all members", async () => {
  const { members } = await readMembers((await behind(3_200)).nodes);
  expect(members.map(({ isReady }) => isReady)).toEqual([true, true, true]);
});

it("the view shows all members", async () => {
  const { nodes } = await behind(2_200);
  const ignore = (): void => {};
  const live = Object.assign(new EventEmitter(), { list: () => nodes, reachable: () => nodes });
  const follower = new DevFollower(live, ignore, ignore);
  onTestFinished(() => follower.close());
  await expect.poll(() => follower.nodes().map(({ status }) => status?.name)).toEqual(cluster.members);
});
