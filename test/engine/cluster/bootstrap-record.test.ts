import { expect, it } from "vitest";
import { newBootstrapRecord } from "../../../src/engine/cluster/bootstrap-record.ts";
import { MAX_ANCESTORS, readOrigin } from "../../../src/engine/storage/directory/origin.ts";

it("after many restores, a cluster names its newest ancestors in an origin that its members can read", () => {
  const ids = Array.from({ length: MAX_ANCESTORS + 2 }, (_, index) => String(index).padStart(32, "0"));
  let record = newBootstrapRecord({ cluster: "f".repeat(32), voters: [], nowMs: 0 });
  for (const cluster of ids) {
    const from = { how: "restored", revision: 1, predecessor: { ...record, slot: 1 } } as const;
    record = newBootstrapRecord({ cluster, voters: [], nowMs: 0, from });
  }
  const { ancestors } = readOrigin(record.origin, "origin");
  expect(ancestors.map(({ cluster }) => cluster)).toEqual(ids.slice(1, -1).toReversed());
});
