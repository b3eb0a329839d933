import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { endLine, pairLine, readExport } from "../../../src/backup/export/format.ts";

const PAIR = pairLine({ key: Buffer.from("grün"), value: Uint8Array.of(0xff) });
const FILE = PAIR + PAIR + endLine({ exportedKeys: 2, revision: 9 });
const read = (parts: Iterable<Buffer>) => Readable.from(readExport(Readable.from(parts))).toArray();

it("an export that is cut at any byte is refused", async () => {
  const bytes = Array.from(Buffer.from(FILE.trimEnd()), (byte) => Buffer.of(byte));
  expect(await read(bytes)).toHaveLength(2);
  for (let length = 0; length < bytes.length; length++)
    await expect(read(bytes.slice(0, length))).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});

it.each([
  ["lacks a line", FILE.slice(PAIR.length), /has 1 key, but its last line says 2/],
  ["goes on", FILE + PAIR, /after its end, in line 4/],
  ["has a field twice", FILE.replace("{", '{"key":"other",'), /Line 1 .*"key" twice/],
  ["has a typo after a blank line", `${PAIR}\n{key}`, /Line 3 .* malformed at column 2/],
  ["has an empty key", FILE.replace("grün", ""), /Line 1 .* key/],
  ["has a key without a value", `{"key":"k"}\n${FILE}`, /Line 1 .*value/],
])("an export that %s is refused", async (_what, file, message) => {
  await expect(read([Buffer.from(file)])).rejects.toThrow(message);
});

it("a file without line breaks is refused before it fills the memory", async () => {
  await expect(read(Array<Buffer>(20).fill(Buffer.alloc(2 ** 20)))).rejects.toThrow("a line is too long");
});

it("an editor may add a byte order mark, carriage returns and blank lines", async () => {
  const edited = `\uFEFF${FILE.replaceAll("\n", "\r\n\r\n")}`;
  expect(await read([Buffer.from(edited)])).toEqual(await read([Buffer.from(FILE)]));
});
