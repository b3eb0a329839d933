import { describe, expect, it } from "vitest";
import { crashRun } from "./crash-run.ts";
import type { Operation } from "../../../src/simulation/simulator/simulated-disk.ts";

const SEEDS = 2000;

it(`recovers every durable record after a kill or a power loss at any moment (${SEEDS} seeds)`, async () => {
  for (let seed = 1; seed <= SEEDS; seed++) expect(await crashRun(seed), `seed ${seed}`).toBeNull();
}, 300_000);

describe("the crash test detects a missing sync:", () => {
  const missing: readonly (readonly [string, (operation: Operation, nth: (key: string) => number) => boolean])[] = [
    ["of a WAL file", ({ kind, path }) => kind === "datasync" && path.endsWith(".wal")],
    [
      "of a new segment's zeros",
      ({ kind, path }, nth) => kind === "datasync" && path.endsWith(".wal") && nth(path) === 1,
    ],
    [
      "of a segment's first batch",
      ({ kind, path }, nth) => kind === "datasync" && path.endsWith(".wal") && nth(path) === 2,
    ],
    [
      "of the WAL directory after a segment was created",
      ({ kind, path }) => kind === "syncDirectory" && path.endsWith("/wal"),
    ],
    ["of a snapshot file", ({ kind, path }) => kind === "datasync" && path.endsWith(".snap.tmp")],
    [
      "of the snapshots directory after a rename",
      ({ kind, path }) => kind === "syncDirectory" && path.endsWith("/snapshots"),
    ],
    ["of the identity file", ({ kind, path }) => kind === "datasync" && path.endsWith("identity.json.tmp")],
    ["of the bootstrap file", ({ kind, path }) => kind === "datasync" && path.endsWith("bootstrap.json.tmp")],
    ["of the data directory after a rename", ({ kind, path }) => kind === "syncDirectory" && path === "/data"],
  ];

  it.each(missing)("%s", async (_name, ignored) => {
    let detected: string | null = null;
    for (let seed = 1; seed <= 500 && detected === null; seed++) {
      const counts = new Map<string, number>();
      const nth = (key: string): number => {
        counts.set(key, (counts.get(key) ?? 0) + 1);
        return counts.get(key) ?? 0;
      };
      detected = await crashRun(seed, (operation) => ignored(operation, nth));
    }
    expect(detected).not.toBeNull();
  });
});
