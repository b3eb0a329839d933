import { expect, it } from "vitest";
import { ReadMemory } from "../../../src/controller/reconcile/read-cache.ts";
import { ManualClock } from "../../support/manual-clock.ts";

it("reads an idle cluster's Secret again in time, however many Secrets another namespace has", async () => {
  const clock = new ManualClock();
  let reads = 0;
  const list = async () => ({ items: [], resourceVersion: "1" });
  const memory = new ReadMemory({ get: async () => (reads++, null), list }, clock);
  const evil = memory.fresh("evil/x");
  for (let index = 0; index < 100; index++) await evil.get({ kind: "Secret", namespace: "evil", name: String(index) });
  const secret = { kind: "Secret", namespace: "prod", name: "x-key" } as const;
  await memory.fresh("prod/x").get(secret);
  clock.advance(60_000);
  await memory.remembered("prod/x")?.get(secret);
  expect(reads).toBe(102);
});
