import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { MemberClient } from "../../src/engine/calls/member-client.ts";
import { sendPeerAddresses } from "../../src/controller/plan/addresses.ts";
import type { MemberId } from "../../src/paxos/ids.ts";
import { SeparateMembers, synod } from "../harness/process/separate-members.ts";

const NAMES = ["a", "b", "c"];

/** `synod member list`, as a map from names to addresses. */
async function listedAt(url: string): Promise<Record<string, string>> {
  const { output } = await synod(["member", "list", "--endpoint", url]);
  const rows = output.split("\n").slice(1, 1 + NAMES.length);
  return Object.fromEntries(rows.map((row) => row.split(/ {2,}/)).map((cells) => [cells[0], cells.at(-1)]));
}

/** A port-forward to a member. As outside of Kubernetes, the addresses in its answers lead nowhere. */
async function fromOutside(url: string): Promise<string> {
  const server = createServer(async (request, response) => {
    const answer = await fetch(url + request.url).catch(() => new Response("", { status: 502 }));
    response.writeHead(answer.status).end((await answer.text()).replaceAll(/127\.0\.0\.1:\d+/g, "127.0.0.1:2"));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe("members that all come back at other addresses", () => {
  it("name the fix in their errors, find each other after `synod member move`, and remember it", () =>
    SeparateMembers.use(async (members) => {
      await members.start(NAMES);
      await members.bootstrap();
      const write = ["kv", "put", "greeting", "hello", "--endpoint", members.urls[0] ?? ""];
      expect(await synod(write)).toMatchObject({ code: 0 });
      await members.stopAll();

      const urls = await members.start(NAMES);
      const [first = ""] = urls;
      const read = ["kv", "get", "greeting", "--endpoint", first];
      expect(await synod(read)).toMatchObject({ code: 1, output: expect.stringMatching(/`synod member move`/) });
      const moved = await synod(["member", "move", ...urls]);
      expect(moved.output).toMatch(/leader/);
      expect(await synod(read)).toMatchObject({ code: 0, output: "hello" });
      expect(Object.values(await listedAt(first)).map((address) => `http://${address}`)).toEqual(urls);

      // The addresses are in the log now, so the next start needs no help.
      const ports = urls.map((url) => Number(new URL(url).port));
      await members.stopAll();
      await members.start(NAMES, { ports });
      expect(await synod(["kv", "put", "greeting", "again", "--endpoint", first])).toMatchObject({ code: 0 });

      // The same machines, with their addresses swapped.
      await members.stopAll();
      await members.start(NAMES, { ports: [...ports.slice(1), ...ports.slice(0, 1)] });
      expect((await synod(["member", "move", ...members.urls])).output).toMatch(/leader/);
      expect(await synod(read)).toMatchObject({ code: 0, output: "again" });
    }));

  it("find each other once the controller sends them their addresses, and `synod status` shows them as healthy", () =>
    SeparateMembers.use(async (members) => {
      await members.start(NAMES);
      await members.bootstrap();
      await members.stopAll();
      const urls = await members.start(NAMES);
      const changes = (url: string): MemberClient => new MemberClient(url, { timeoutMs: 10_000 });
      // Each "pod" has its member's host and port in the place of an IP address.
      const pods = new Map(urls.map((url, ordinal) => [ordinal, { ip: new URL(url).host }]));
      const missing = async () => {
        const statuses = await Promise.all(
          urls.map(async (url, ordinal) => ({ ...(await changes(url).status()), ordinal })),
        );
        const clusterState = { pods, members: new Map(statuses.entries()), clusterId: null };
        return sendPeerAddresses(clusterState as never).filter((action) => action.type === "sendPeerAddresses");
      };
      await expect.poll(missing, { timeout: 30_000 }).toHaveLength(3);
      for (const { to, peers } of await missing())
        await changes(`http://${to.ip}`).probePeers(peers.map(({ id, ip }) => ({ id: id as MemberId, address: ip })));
      expect(await synod(["check", "--endpoint", urls.join()])).toMatchObject({ code: 0 });
      await expect.poll(missing, { timeout: 30_000 }).toEqual([]);

      const outside = await Promise.all(urls.map(fromOutside));
      const status = async (endpoint = ""): Promise<string> => (await synod(["status", "--endpoint", endpoint])).output;
      expect((await status(outside.join())).match(/^\w +(leader|follower) .* 2\/2 /gm)).toHaveLength(3);
      expect(await status(outside[0])).toMatch(/(^[bc] +(leader|follower), ready \(reported\).*\n){2}/m);
      await members.stop("c");
      await expect.poll(() => status(outside[0]), { timeout: 30_000 }).toMatch(/^c +no answer/m);
    }));

  it("refuse URLs of members that belong to no cluster", () =>
    SeparateMembers.use(async (members) => {
      await members.start(["a"]);
      expect((await synod(["member", "move", ...members.urls])).output).toMatch(/does not belong to a cluster/);
    }));
});
