import { expect, it } from "vitest";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";

it("reads views whose copies do not keep the whole message in memory", () => {
  const message = Buffer.from(new Uint8Array(100_000).fill(7));
  const view = new ByteReader(message).raw(3);
  expect(view.buffer).toBe(message.buffer);
  expect(view.slice().buffer.byteLength).toBe(3);
});
