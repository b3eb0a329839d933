import { expect, it, vi } from "vitest";
import { SynodError } from "../../src/index.ts";
import { eventually, startApi } from "../server/http/fixture.ts";
import { start } from "./start.ts";

/** The gate does this to a watch beyond `maxWatches`. */
function refuse(): never {
  throw new SynodError("SYNOD_ERR_QUOTA");
}

it("a registration that gets no watch keeps its lease, and still restores its key", async () => {
  const { client, service, warnings } = await start();
  vi.spyOn(service, "watch").mockImplementation(refuse);
  await client.register("a", "1", { ttlMs: 60_000 });
  const [lease] = client.keptLeases;
  await eventually(() => warnings.length > 0, "the client warns");
  expect(warnings[0]?.code).toBe("SYNOD_ERR_QUOTA");
  expect(await client.delete("a")).toMatchObject({ deleted: 1 });
  await expect.poll(() => client.get("a")).toMatchObject({ lease });
});

it.each([{}, { waitMs: 0 }])(
  "a free lock with another lock under its name needs no watch, with %j",
  async (options) => {
    const { client, service } = await start();
    vi.spyOn(service, "watch").mockImplementation(refuse);
    expect(await client.withLock("a/b", () => client.withLock("a", () => "held", options))).toBe("held");
  },
);

it("a mirror at the quota warns at once, is not current, and catches up when there is room", async () => {
  const { client, service, warnings } = await start();
  const watches = vi.spyOn(service, "watch").mockImplementation(refuse);
  const mirror = await client.mirror("a");
  expect(mirror.isCurrent).toBe(false);
  await eventually(() => warnings.length > 0, "the client warns");
  expect([watches.mock.calls.length < 12, mirror.isCurrent, mirror.error]).toEqual([true, false, null]);
  await client.put("a", "1");
  await eventually(() => watches.mock.calls.length > 2, "the mirror tries again");
  watches.mockRestore();
  await eventually(() => mirror.isCurrent, "the mirror is current");
  expect([mirror.get("a"), warnings.map(({ code }) => code)]).toEqual(["1", ["SYNOD_ERR_QUOTA"]]);
});

it("the quota refuses a new watch, but one that fails over waits for room", async () => {
  const { client, api, service, port } = await start();
  const watch = client.watch("a");
  await watch.begun;
  const watches = vi.spyOn(service, "watch").mockImplementationOnce(refuse);
  await expect(client.watch("b").begun).rejects.toMatchObject({ code: "SYNOD_ERR_QUOTA" });
  await api.close();
  watches.mockImplementationOnce(refuse);
  service.change(["a"]);
  await startApi({}, service, port);
  expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({ key: "a" });
});

it("a holder and a registration whose watches find no room after a failover still see that their keys are gone", async () => {
  const { client, service, connect } = await start();
  const options = { ttlMs: 3_000 };
  await client.register("a", "1", options);
  const holding = client.withLock(
    "lock",
    async ({ guard, signal }) => {
      await eventually(() => service.watches.size === 2, "both watches");
      vi.spyOn(service, "watch").mockImplementation(refuse);
      service.watches.endAll(new SynodError("SYNOD_ERR_NO_LEADER"));
      service.change(["a", guard.key], "");
      await eventually(() => signal.aborted, "the loss");
    },
    options,
  );
  const loss = await holding.catch((error: unknown) => error);
  expect(loss).toMatchObject({ code: "SYNOD_ERR_LOCK_LOST" });
  expect(loss, "the function did not time out").not.toHaveProperty("cause", expect.any(Error));
  const reader = connect();
  await eventually(async () => (await reader.get("a")) !== null, "the key is back");
});
