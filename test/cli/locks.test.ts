import { expect, it, vi } from "vitest";
import { start } from "../client/start.ts";
import { fill } from "../console/fill.ts";
import { runSynod } from "./run-synod.ts";

async function listed(url: string): Promise<{ name: string; holders: object[]; waiters: { value: string }[] }[]> {
  const lines = String((await runSynod(url, ["locks", "--json"])).output).split("\n");
  return lines.slice(0, -1).map((line) => JSON.parse(line));
}

it("synod locks lists 1,000 locks with one read", async () => {
  const { client, service, url } = await start();
  await client.grantLease({ id: "a", ttlMs: 600_000 });
  await fill(client, 1_000, (number) => `job/${Number(number)}/a`, { lease: "a" });
  const reads = vi.spyOn(service, "read");
  expect((await listed(url)).map(({ name }) => name)).toEqual(Array.from({ length: 1_000 }, (_, at) => `job/${at}`));
  expect(reads.mock.calls.length).toBe(1);
});

it("synod locks prints one document for a queue that takes several pages", async () => {
  const { client, url } = await start();
  for (const id of ["d", "c", "b", "a"]) {
    await client.grantLease({ id, ttlMs: 600_000 });
    await client.put(`job/${id}`, id.repeat(400_000), { lease: id });
  }
  const [lock, ...others] = await listed(url);
  expect([lock?.holders, others]).toMatchObject([[{ lease: "d" }], []]);
  expect(lock?.waiters.map(({ value }) => [value[0], value.length])).toEqual([..."cba"].map((id) => [id, 400_000]));
});
