import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { afterAll, expect, it } from "vitest";
import { keyCommands, shellLine } from "../../src/console/commands.ts";
import type { Entry } from "../../src/index.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { MAIN } from "../harness/paths.ts";
import { bytes, HOSTILE_KEYS } from "./hostile.ts";

const cluster = await startCluster();
const { client } = cluster;
afterAll(() => cluster.close());
const synod = shellLine([process.execPath, MAIN, "--endpoint", cluster.endpoints.join()]);
const run = (shell: string, line: string): Promise<unknown> => promisify(execFile)(shell, ["-c", line]);

it.for(HOSTILE_KEYS)("the commands for hostile key %# change just the version that the viewer saw", async (key) => {
  const commands = async () => keyCommands(synod, key, (await client.get(bytes(key))) as Entry);
  const { id: lease } = await client.grantLease({ ttlMs: 3_600_000 });
  await client.put(bytes(key), "old", { lease });
  const first = await commands();
  expect(first.put + first.delete).not.toMatch(/\p{C}/u);
  await run("sh", first.put);
  await expect(run("sh", first.delete)).rejects.toThrow("Command failed");
  expect(await client.get(bytes(key))).toMatchObject({ value: "NEW VALUE", lease });
  await run("bash", (await commands()).delete);
  expect((await client.range("")).count).toBe(0);
});
