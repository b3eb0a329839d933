import { expect, it } from "vitest";
import { SynodError } from "../../src/index.ts";
import { eventually } from "../server/http/fixture.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { start } from "./start.ts";

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

it("executes 1,500 concurrent puts in their order", async () => {
  const { client } = await start();
  const written = await Promise.all(times(1_500, () => client.put("a", "1")));
  expect(written).toEqual(times(1_500, (index) => ({ revision: index + 2 })));
});

it.each([
  { calls: "many calls", maxOutstanding: 2, bytes: 1, sent: 2 },
  { calls: "large calls", maxOutstanding: 1_024, bytes: 1_000_000, sent: 9 },
])("sends a renewal ahead of $calls", async ({ maxOutstanding, bytes, sent }) => {
  const { connect, service } = await start();
  const client = connect({ maxOutstanding, clock: new ManualClock() });
  const { id } = await client.grantLease({ ttlMs: 60_000 });
  await client.delete("opens the session");
  service.holding = true;
  let done = 0;
  const puts = times(12, () => client.put("a", "x".repeat(bytes)).then(() => (done += 1)));
  const doneBefore = client.renewLease(id).then(() => done);
  await eventually(() => service.heldCount === sent + 1, "the renewal arrives");
  service.release();
  expect(await doneBefore).toBeLessThanOrEqual(sent);
  await Promise.all(puts);
});

it("never sends a call that ends while it waits", async () => {
  const { connect, service } = await start();
  const client = connect({ maxOutstanding: 1 });
  await client.delete("opens the session");
  service.holding = true;
  const stop = new AbortController();
  const first = client.put("a", "1");
  const aborted = client.put("b", "1", { signal: stop.signal });
  await expect(client.put("b", "2", { timeoutMs: 1 })).rejects.toMatchObject({
    code: "SYNOD_ERR_BUSY",
    message: expect.stringMatching(/not executed.*waited behind other calls/),
  });
  stop.abort("enough");
  await expect(aborted).rejects.toBe("enough");
  service.release();
  await first;
  expect(await client.put("c", "1")).toEqual({ revision: 3 });
});

it("sends no further call while the refused ones back off", async () => {
  const { connect, service } = await start();
  const clock = new ManualClock();
  const client = connect({ maxOutstanding: 2, clock });
  const { id } = await client.grantLease({ ttlMs: 60_000 });
  service.requests = 0;
  service.refuse = (request) => (request <= 2 ? new SynodError("SYNOD_ERR_BUSY") : null);
  const reads = times(10, () => client.get("a"));
  for (let trips = 0; trips < 2; trips++) await client.renewLease(id);
  expect(service.requests).toBe(4);
  clock.advance(10);
  expect(await Promise.all(reads)).toEqual(times(10, () => null));
});
