import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { endLine, pairLine, readExport } from "../../../src/kv/export/format.ts";
import { SAVED_AS } from "../../base/input/saved-as.ts";

const PAIRS = [
  { key: Buffer.from("grün"), value: Buffer.of(0xff) },
  { key: Buffer.from('}"\\'), value: Buffer.from("[\r\n") },
];
const [PAIR = "", LAST = ""] = PAIRS.map(pairLine);
const FILE = PAIR + LAST + endLine({ exportedKeys: 2, revision: 9 });
const LINES = FILE.trimEnd()
  .split("\n")
  .map((line) => JSON.parse(line));
const FORMS = {
  "as it is": FILE,
  "after jq .": LINES.map((line) => JSON.stringify(line, null, 2)).join("\n"),
  "after jq --slurp --tab": JSON.stringify(LINES, null, "\t"),
  "in one line": FILE.replaceAll("\n", ""),
  "with blank lines": FILE.replaceAll("\n", "\n\n"),
};
const CONSUL = '[\n\t{\n\t\t"key": "a/b",\n\t\t"flags": 0,\n\t\t"value": "/w=="\n\t}\n]\n';
const ETCD =
  '{"header":{"cluster_id":14841639068965178418},"kvs":[{"key":"YS9i","version":1,"value":"/w=="}],"count":1}';

const read = (parts: Iterable<Buffer>) => Readable.from(readExport(Readable.from(parts), "f")).toArray();
const byteByByte = (bytes: Buffer) => Array.from(bytes, (byte) => Buffer.of(byte));
const hex = (pairs: typeof PAIRS) =>
  pairs.map(({ key, value }) => [key, value].map((b) => Buffer.from(b).toString("hex")));

it.each(Object.entries(FORMS))("an export %s is read, however it was saved and arrives", async (_, text) => {
  for (const save of Object.values(SAVED_AS)) {
    expect(hex(await read([save(text)]))).toEqual(hex(PAIRS));
    expect(hex(await read(byteByByte(save(text))))).toEqual(hex(PAIRS));
  }
});

it.each([...Object.values(FORMS), CONSUL, ETCD])("an export that is cut at any byte is refused: %#", async (text) => {
  const bytes = Buffer.from(text.trimEnd());
  for (let length = 0; length < bytes.length; length++)
    await expect(read([bytes.subarray(0, length)])).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});

it.each([CONSUL, ETCD])("the values of Consul and etcd are base64: %#", async (text) => {
  for (const save of Object.values(SAVED_AS)) expect(hex(await read([save(text)]))).toEqual([["612f62", "ff"]]);
});

it.each([
  ["lacks a line", FILE.slice(PAIR.length), /has 1 key, but its last line says 2/],
  ["is a list without its end", JSON.stringify(LINES.slice(0, 2)), /incomplete/],
  ["goes on", FILE + PAIR, /after its end, in line 4/],
  ["has a field twice", FILE.replace("{", '{"key":"other",'), /Line 1 of f .*"key" twice/],
  ["has a typo after a blank line", `${PAIR}\n{key}`, /malformed at line 3, column 2/],
  ["has a trailing comma", CONSUL.replace("}", "},"), /malformed at line 7, column 1/],
  ["has an empty key", FILE.replace("grün", ""), /Line 1 .* key/],
  ["has a key without a value", `{"key":"k"}\n${FILE}`, /Line 1 .*value/],
  ["has a wrong item", JSON.stringify([LINES[0], { key: "k" }]), /item 2, is invalid/],
  ["was saved as Latin-1", Buffer.from(LAST + PAIR, "latin1"), /f is not valid UTF-8 in line 2/],
  ["has text in place of Consul's base64", CONSUL.replace("/w==", "red!"), /list\[0\].value must be base64/],
  ["is only a page of etcd's keys", ETCD.replace('"count"', '"more":true,"count"'), /without --limit/],
  ["has a misspelt field of etcd", ETCD.replace('"version"', '"leas"'), /Did you mean "lease"/],
  ["is long, and has a trailing comma", CONSUL.replace("}", `},${" ".repeat(300_000)}`), /malformed at line 7/],
  ["has only etcd's keys", ETCD.replace(',"value":"/w=="', ""), /without --keys-only/],
])("an export that %s is refused", async (_what, file, message) => {
  await expect(read([Buffer.from(file)])).rejects.toThrow(message);
});

it("a file that is no export is refused before it fills the memory", async () => {
  await expect(read(Array<Buffer>(999).fill(Buffer.alloc(2 ** 20)))).rejects.toThrow("outside of a JSON object");
  const endless = [Buffer.from('["'), ...Array<Buffer>(999).fill(Buffer.alloc(2 ** 20, "x"))];
  await expect(read(endless)).rejects.toThrow("does not end within");
});
