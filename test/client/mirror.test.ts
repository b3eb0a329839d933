import { expect, it } from "vitest";
import { type Mirror, SynodError } from "../../src/index.ts";
import type { FakeService } from "../server/http/fake-service.ts";
import { eventually, startApi } from "../server/http/fixture.ts";
import { start } from "./start.ts";

function compact(service: FakeService): void {
  service.change(["elsewhere"]);
  service.execute({ type: "compact", revision: service.state.revision, retry: { kind: "none" } });
}

it("a mirror and a watch with `current` go on after they were cut off across a compaction", async () => {
  const { client, api, service, port } = await start();
  service.change(["c/gone", "c/stays"], "1");
  const mirror = await client.mirror("c/");
  const watch = client.watch("c/", { current: true });
  await watch.begun;
  const states: object[] = [];
  mirror.onChange(() => states.push(mirror.toJSON()));
  await api.close();
  service.change(["c/gone"], "");
  service.change(["c/new"], "2");
  compact(service);
  await startApi({}, service, port);
  await expect.poll(() => states).toEqual([{ "c/stays": "1", "c/new": "2" }]);
  const seen = [];
  for await (const { type, key } of watch) {
    seen.push(`${type} ${key}`);
    if (type === "delete") service.change(["c/later"]);
    if (key === "c/later") break;
  }
  expect(seen.join()).toBe("put c/gone,put c/stays,put c/new,put c/stays,delete c/gone,put c/later");
});

it("a mirror does not mix the pages of two reads", async () => {
  const { client, service } = await start();
  for (const key of ["c/a", "c/b", "c/c"]) service.change([key], "x".repeat(1_100_000));
  service.refuse = (request) => {
    if (request !== 3) return null;
    service.change(["c/a"], "");
    return new SynodError("SYNOD_ERR_COMPACTED");
  };
  expect([...(await client.mirror("c/")).keys()]).toEqual(["c/b", "c/c"]);
});

it("a mirror keeps its last good state while a value is wrong", async () => {
  const { client, service, warnings } = await start();
  service.change(["c/a", "c/b"], "1");
  const mirror = await client.json().mirror("c/");
  service.change(["c/a"], "{");
  service.change(["c/b"], "2");
  service.change(["c/c"], "{");
  await eventually(() => warnings.length === 2, "both warnings");
  expect([mirror.toJSON(), mirror.revision, mirror.error?.key]).toEqual([{ "c/a": 1, "c/b": 1 }, 2, "c/a"]);
  expect(mirror.isCurrent).toBe(false);
  service.change(["c/a", "c/c"], "");
  await expect.poll(() => [mirror.toJSON(), mirror.error, mirror.isCurrent]).toEqual([{ "c/b": 2 }, null, true]);
});

it.for(["resumes", "reloads"])("a mirror that %s is current only once it has all that it missed", async (way) => {
  const { client, api, service, port } = await start();
  const mirror = await client.mirror("c/");
  expect(mirror.isCurrent).toBe(true);
  await api.close();
  await expect.poll(() => mirror.isCurrent).toBe(false);
  for (let number = 0; number < 8; number++) service.change([`c/${number}`], "x".repeat(300_000));
  if (way === "reloads") compact(service);
  const claimedEarly: number[] = [];
  mirror.onChange(() => mirror.isCurrent && mirror.size < 8 && claimedEarly.push(mirror.size));
  await startApi({}, service, port);
  await expect.poll(() => mirror.isCurrent, { interval: 1 }).toBe(true);
  expect([mirror.size, claimedEarly]).toEqual([8, []]);
});

it("a mirror ceases to be current at the moment when it ends", async () => {
  const { client } = await start();
  const stop = new AbortController();
  const mirrors = [
    await client.mirror("c/"),
    await client.mirror("c/", { signal: stop.signal }),
    await client.mirror("c/"),
  ];
  const ends = [() => mirrors[0]?.close(), () => stop.abort(), () => client.close()];
  for (const [index, end] of ends.entries()) {
    const closing = end();
    if (closing !== undefined) await closing;
    expect(mirrors.map(({ isCurrent }) => isCurrent)).toEqual(mirrors.map((_, other) => other > index));
  }
});

it("the warning about a wrong value names the mirror's namespace", async () => {
  const { client } = await start();
  await client.put("shop/config/limit", "1");
  await client.namespace("shop/").json().mirror("config/");
  const warning = new Promise<Error>((resolve) => client.on("warning", resolve));
  await client.put("shop/config/limit", "many");
  expect((await warning).message).toMatch(/namespace "shop\/".*"config\/limit"/);
});

it("many mirrors resume after an outage without using up the client's calls", async () => {
  const { connect, api, service, port, warnings } = await start();
  const client = connect({ maxOutstanding: 5 });
  const mirrors: Mirror[] = [];
  while (mirrors.length < 30) mirrors.push(await client.mirror("c/"));
  await api.close();
  await client.get("a", { timeoutMs: 100 }).catch(() => {});
  service.change(["c/a"]);
  service.holding = true;
  await startApi({}, service, port);
  await eventually(() => mirrors.every((mirror) => mirror.has("c/a")), "all mirrors catch up");
  expect(warnings.map(({ code }) => code)).not.toContain("SYNOD_ERR_BUSY");
  // Only the proof that they are current needs calls, and it uses one at a time.
  await expect.poll(() => service.heldCount).toBe(1);
  expect(mirrors.some(({ isCurrent }) => isCurrent)).toBe(false);
  service.release();
  await eventually(() => mirrors.every(({ isCurrent }) => isCurrent), "all mirrors are current");
});
