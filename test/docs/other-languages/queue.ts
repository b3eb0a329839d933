import type { TestContext } from "vitest";
import type { SynodClient } from "../../../src/index.ts";

/** Resolves with the keys of a lock's holder and waiters, in order, once there are `count` of them. */
export async function queueOf({ expect }: TestContext, client: SynodClient, name: string, count: number) {
  const read = async () => (await client.range(`${name}/`, { ownKeys: true })).items;
  await expect.poll(read).toHaveLength(count);
  return (await read()).toSorted((left, right) => left.createRevision - right.createRevision);
}
