import { once } from "node:events";
import { createServer, request, type ServerResponse } from "node:http";
import { pipeline, Readable } from "node:stream";
import { expect, it, onTestFinished } from "vitest";
import { directory, freeUrl, PATIENCE, start } from "../peer-port/members.ts";
import { add, change, initialMember, joining, list, type Member, says, started } from "./in-process.ts";

/**
 * The leader's calls. It writes the id into the member attributes after the first, and adds the learner after the
 * second.
 */
const CALLS = ["GET /v1/status", "GET /v1/bootstrap", "POST /v1/bootstrap"];

/** A new member behind a proxy. Until `heal`, `fault` answers one call in its place. */
async function newMember(leader: Member, call: string, fault: (response: ServerResponse) => void) {
  const [url, target] = [await freeUrl("http"), await freeUrl("http")];
  const hit = Promise.withResolvers<void>();
  let healed = false;
  const proxy = createServer((incoming, response) => {
    const { method, headers, url: path } = incoming;
    if (!healed && `${method} ${path}` === call) return hit.resolve(fault(response));
    const sent = request(`${target}${path}`, { method, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers)),
    );
    incoming.pipe(sent.on("error", () => response.destroy()));
  });
  // The new member dials the link.
  proxy.on("upgrade", (_, socket) => socket.destroy());
  onTestFinished(() => proxy.close().closeAllConnections());
  await once(proxy.listen(Number(new URL(url).port), "127.0.0.1"), "listening");
  const b = await start(url, { ...joining("b", url, leader.url), "listen-peer-urls": target });
  const ID = await add(leader, url);
  await hit.promise;
  return { b, url, ID, heal: () => void (healed = true) };
}

const hangUp = (response: ServerResponse): void => void response.destroy();

it.each(CALLS.slice(1))("a restarted leader resumes an admission that failed at %s", async (call) => {
  const a = await initialMember();
  const { b, ID, heal } = await newMember(a, call, hangUp);
  await a.stop();
  heal();
  await start(a.url, a.flags);
  expect(await list(await started(b))).toMatchObject([{ name: "a" }, { name: "b", ID }]);
});

it.each(CALLS.slice(1))("a member that is removed before %s stays out, and uses up no reservation", async (call) => {
  const a = await initialMember();
  const { b, url, ID, heal } = await newMember(a, call, hangUp);
  await change(a, "remove", { ID });
  expect(await list(a)).toHaveLength(1);
  expect(a.service.configuration).toMatchObject({ learners: [], removed: [b.service.identity().id] });
  const again = await add(a, url);
  await says(a, "was removed from this cluster");
  await b.stop();
  heal();
  await started(await start(url, { ...b.flags, "data-dir": directory() }));
  expect(await list(a)).toMatchObject([{ name: "a" }, { name: "b", ID: again }]);
});

it.each(CALLS)("the leader reads no huge answer to %s", async (call) => {
  const outcome = Promise.withResolvers<string>();
  const megabytes = Array(64).fill(Buffer.alloc(2 ** 20));
  await newMember(await initialMember(), call, (response) => {
    pipeline(Readable.from(megabytes), response, (error) => outcome.resolve(error ? "cut off" : "read"));
  });
  expect(await outcome.promise).toBe("cut off");
});

it("a forgotten reservation does not capture the new member of another cluster", async () => {
  const [a, outsider, url] = [await initialMember(), await initialMember(), await freeUrl("http")];
  await add(outsider, url);
  // etcd accepts another name for the same host.
  const b = await start(url, joining("b", url, a.url.replace("127.0.0.1", "localhost")));
  await expect.poll(() => b.service.identity().cluster ?? outsider.log(), PATIENCE).toContain("no member of this");
  await add(a, url);
  expect((await started(b)).service.identity().cluster).toBe(a.service.identity().cluster);
});

it("a member that was added as a voter serves no client until it votes", async () => {
  const [a, url] = [await initialMember(), await freeUrl("http")];
  const ID = await add(a, url);
  const namesake = await start(url, joining("a", url, a.url));
  await says(a, "Another member has this name");
  await expect(namesake.etcd("kv/range", { key: btoa("health") })).rejects.toThrow("has not joined");
  await change(a, "remove", { ID });
  await namesake.removed;
});

it("a new member takes a list with more members than can bootstrap a cluster", async () => {
  const [a, url] = [await initialMember(), await freeUrl("http")];
  const flags = joining("b", url, a.url);
  const others = Array.from({ length: 8 }, (_, index) => `m${index}=http://127.0.0.1:${index + 2}`);
  await add(a, url, true);
  await started(await start(url, { ...flags, "initial-cluster": [flags["initial-cluster"], ...others].join() }));
});
