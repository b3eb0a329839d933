import { expect, it } from "vitest";
import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { timestampCommand } from "../../src/engine/state/commands.ts";
import { type ArchiveWatermark, ArchiveTable, MAX_ARCHIVES, NO_WATERMARK } from "../../src/store/archive-table.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import { Machine, put } from "./helpers.ts";

it("keeps the timestamp of the first write that an archive lacks", () => {
  const { state } = new Machine();
  const report = (watermark: Partial<ArchiveWatermark>) =>
    encodeCommand({
      type: "setArchiveWatermark",
      watermark: { ...NO_WATERMARK, name: "a", version: state.archive.version + 1, ...watermark },
    });
  const sinceAfter = (wallMs: number, command: Uint8Array) => {
    state.applySlot(state.slot + 1, [timestampCommand(wallMs), command]);
    return state.archive.watermarks[0]?.sinceMs;
  };
  sinceAfter(10, report({}));
  expect(sinceAfter(500, put("k", "1"))).toBe(500);
  expect(sinceAfter(600, put("k", "2"))).toBe(500);
  expect(sinceAfter(700, report({ sinceMs: 10 })), "a report from before the write").toBe(500);
  expect(sinceAfter(800, report({ slot: 2, revision: 2, sinceMs: 550 })), "progress").toBe(550);
  expect(sinceAfter(100, put("k", "3")), "the clock went back").toBe(100);
  expect(sinceAfter(200, report({})), "the archive lost its files").toBe(0);
});

it("bounds the watermarks, and ignores late commands also after a snapshot", () => {
  const [table, loaded, writer] = [new ArchiveTable(), new ArchiveTable(), new ByteWriter(64)];
  for (let index = 0; index <= MAX_ARCHIVES; index++) table.swap({ ...NO_WATERMARK, name: `a${index}`, version: 1 });
  expect(table.watermarks).toHaveLength(MAX_ARCHIVES);
  const kept = { ...NO_WATERMARK, name: "a0", version: 3, timelineNumber: 2, error: "e", choose: "c", warning: "w" };
  table.swap(kept);
  table.swap({ ...NO_WATERMARK, name: "a0", version: 2 });
  table.swap({ ...NO_WATERMARK, version: 2 });
  table.freeze().writeCounters?.(writer);
  loaded.readCounters(new ByteReader(writer.view()));
  for (const name of ["", "a0", "a1"]) loaded.swap({ ...NO_WATERMARK, name, version: 2 });
  expect(loaded.watermarks).toEqual([kept]);
});
