import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type AccessFile, parseAccessFile } from "../../../src/security/access/access-file.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { mistakesIn, wrongJson } from "./mistakes.ts";

const TOKEN = { name: "shop", sha256: "a".repeat(64) };
const WHOLE: Required<AccessFile> = {
  clients: "Require",
  audience: "synod.dev/shop/db",
  issuer: "https://kubernetes.default.svc",
  local: { namespace: "shop", audience: "synod.dev/db" },
  tokenKeys: { keys: [] },
  tokens: [TOKEN],
  rules: [
    { namespace: "shop", serviceAccount: "web", prefix: "shop/", may: "write" },
    { token: "shop", may: "backup" },
    { commonName: "shop", may: "read" },
  ],
};

function isAccepted(json: string): boolean {
  try {
    parseAccessFile(json);
    return true;
  } catch (error) {
    expect(error).toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
    return false;
  }
}

it("access.json is refused for a mistake in any place", () => {
  expect(parseAccessFile(JSON.stringify(WHOLE))).toEqual(WHOLE);
  const accepted = mistakesIn(WHOLE, wrongJson).filter(({ value }) => isAccepted(JSON.stringify(value)));
  expect(accepted.map(({ where }) => where)).toEqual([]);
});

it.each(["prefix", "expires"])("a token cannot have the field %s, which would not limit it", (field) => {
  const json = JSON.stringify({ ...WHOLE, tokens: [{ ...TOKEN, [field]: "2020" }] });
  expect(() => parseAccessFile(json)).toThrow(`access.json is invalid: tokens[0] has an unknown field "${field}".`);
});

it("access.json cannot have a field twice, or one token under two names", () => {
  expect(isAccepted('{"clients":"Require","rules":[],"clients":"Accept"}')).toBe(false);
  expect(isAccepted(JSON.stringify({ ...WHOLE, tokens: [TOKEN, { ...TOKEN, name: "admin" }] }))).toBe(false);
});

async function filesWith(json: string, encoding: BufferEncoding = "utf8"): Promise<SecurityFiles> {
  const directory = await mkdtemp(join(tmpdir(), "synod-access-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, "access.json"), json, encoding);
  return SecurityFiles.read(directory);
}

it("access.json in another encoding than UTF-8 grants nothing", async () => {
  const rules = [{ token: "shop", prefix: "café/", may: "write" }];
  const files = await filesWith(JSON.stringify({ ...WHOLE, rules }), "latin1");
  expect(files.access).toEqual({ clients: "Require", rules: [] });
});

it("access.json may start with the byte order mark that editors on Windows write", async () => {
  expect((await filesWith(`\ufeff${JSON.stringify(WHOLE)}`)).access).toEqual(WHOLE);
});

it.each([
  ["a comma too many", '{\n"rules": [],\n}', "line 3, column 1"],
  ["a comma too few", '{\n"clients": "Require"\n "rules": []}', "line 3, column 2"],
  ["a comment", "{\n// note: secret\n}", "line 2, column 1"],
])("the error for %s in access.json says where it is", (_what, json, place) => {
  expect(() => parseAccessFile(json)).toThrow(`The JSON is malformed at ${place}.`);
});

it("a rule for a token that is not listed is reported, and the file still ends that token", async () => {
  const files = await filesWith(JSON.stringify({ ...WHOLE, tokens: [] }));
  expect(files.access?.tokens).toEqual([]);
  expect(files.status().problems).toContain(
    'rules[1] in access.json has no effect, because no token has the name "shop".',
  );
  expect((await filesWith(JSON.stringify(WHOLE))).status().problems).toEqual(["tls.pem is missing."]);
});

it("a public key keeps all fields that the API server gave it", () => {
  const tokenKeys = { keys: [{ use: "sig", kty: "RSA", kid: "k", alg: "RS256", n: "AQAB", e: "AQAB" }] };
  expect(parseAccessFile(JSON.stringify({ ...WHOLE, tokenKeys }))).toMatchObject({ tokenKeys });
});
