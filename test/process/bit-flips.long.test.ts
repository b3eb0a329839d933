import { cp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import type { Consistency } from "../../src/api/service.ts";
import type { Status } from "../../src/api/types.ts";
import { LogOutput } from "../../src/server/process/log-output.ts";
import { startNode } from "../../src/etcd/process/start-node.ts";
import { until, withCluster } from "../harness/process/cluster.ts";
import { filesOf, type Place, spread, flipBit } from "./corruption.ts";
import { call, put } from "../harness/process/http.ts";

const KEYS = 20;
const valueOf = (index: number): string => `value ${index} `.padEnd(2_000, "v");

/** Writes each key once, one after the other, so that the last key is in the last acknowledged record. */
async function writeKeys(url: string): Promise<void> {
  for (let index = 0; index < KEYS; index++) expect((await put(url, `k${index}`, valueOf(index))).status).toBe(200);
}

/** The position of the last written value in the log. */
async function lastRecord(directory: string): Promise<{ readonly file: string; readonly from: number }> {
  for (const { file } of (await filesOf(directory)).filter((one) => one.file.endsWith(".wal")).reverse()) {
    const from = (await readFile(join(directory, file))).lastIndexOf(`value ${KEYS - 1} `);
    if (from >= 0) return { file, from };
  }
  throw new Error("the log does not contain the last value");
}

/** Throws if a member serves wrong data. Resolves with its refusal while it serves none, and otherwise with null. */
async function checkData(url: string, consistency: Consistency): Promise<string | null> {
  const { status, body } = await call(`${url}/v1/kv?prefix=k&limit=100&consistency=${consistency}`);
  if (status !== 200) return body;
  const { items } = JSON.parse(body) as { items: { key: string; value: string }[] };
  if (consistency === "linearizable") expect(items).toHaveLength(KEYS);
  for (const { key, value } of items) expect(atob(value), key).toBe(valueOf(Number(key.slice(1))));
  return null;
}

const logged = vi.spyOn(LogOutput.prototype, "write").mockReturnValue();

/** Throws unless the member serves correct data, or says in its status, its metrics and its log that it is fenced. */
async function outcomeAt(url: string, consistency: Consistency): Promise<"fenced" | "correct"> {
  let outcome: "fenced" | "correct" = "correct";
  await until(`${url} serves or is fenced`, async () => {
    const { fence, role } = JSON.parse((await call(`${url}/v1/status`)).body) as Status;
    if (fence === null) return checkData(url, consistency);
    expect(role).toBe("fenced");
    expect((await call(`${url}/metrics`)).body).toContain('synod_fenced{reason="corrupt"} 1');
    outcome = "fenced";
    return logged.mock.calls.join().includes("SYNOD_ERR_FENCED") ? null : "the log does not say that it is fenced";
  });
  return outcome;
}

/** Starts a member for each place, on a copy of `directory`. It runs in this process, which saves most of the time. */
async function flipAll(directory: string, name: string, places: readonly Place[], consistency: Consistency) {
  const tally = { fenced: 0, correct: 0 };
  const data = `${directory}-flipped`;
  for (const place of places) {
    await cp(directory, data, { recursive: true });
    await flipBit(data, place);
    logged.mockClear();
    try {
      const node = await startNode({ name, data, listen: "127.0.0.1:0", storage: { segmentBytes: 16_384 } });
      tally[await outcomeAt(node.url, consistency).finally(() => node.stop())] += 1;
    } catch (cause) {
      throw new Error(`byte ${place.at} of ${place.file} was flipped\n${logged.mock.calls.join("")}`, { cause });
    }
    await rm(data, { recursive: true });
  }
  return tally;
}

it("a single member with a flipped bit on disk serves correct data or reports that it is fenced (200 flips, 67 in the last record)", () =>
  withCluster({ nodes: 1, disk: "real", segmentBytes: 16_384, snapshotBytes: 24_576 }, async (cluster) => {
    await writeKeys((await cluster.leader()).url);
    await cluster.kill("n1");
    const directory = cluster.dataDir("n1");
    const last = await lastRecord(directory);
    const inLast = Array.from({ length: 67 }, (_, index) => ({ file: last.file, at: last.from + index * 29 }));
    const places = [...spread(await filesOf(directory), 133), ...inLast];
    const tally = await flipAll(directory, "n1", places, "linearizable");
    expect(tally.fenced + tally.correct).toBe(200);
    expect(tally.fenced).toBeGreaterThan(100);
  }));

it("one of three members with a flipped bit on disk serves correct local reads or reports that it is fenced (100 flips)", () =>
  withCluster({ nodes: 3, disk: "real", segmentBytes: 16_384, snapshotBytes: 24_576 }, async (cluster) => {
    const { name, url } = await cluster.leader();
    await writeKeys(url);
    for (const one of cluster.names) await cluster.kill(one);
    const directory = cluster.dataDir(name);
    const last = await lastRecord(directory);
    const inLast = Array.from({ length: 30 }, (_, index) => ({ file: last.file, at: last.from + index * 61 }));
    const tally = await flipAll(directory, name, [...spread(await filesOf(directory), 70), ...inLast], "local");
    expect(tally.fenced + tally.correct).toBe(100);
    expect(tally.fenced).toBeGreaterThan(50);
  }));
