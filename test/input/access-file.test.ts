import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type AccessFile, parseAccessFile } from "../../src/access/access-file.ts";
import { SecurityFiles } from "../../src/access/security-files.ts";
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

it("access.json in another encoding than UTF-8 grants nothing", async () => {
  const folder = await mkdtemp(join(tmpdir(), "synod-access-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const rules = [{ token: "shop", prefix: "café/", may: "write" }];
  await writeFile(join(folder, "access.json"), JSON.stringify({ ...WHOLE, rules }), "latin1");
  expect((await SecurityFiles.read(folder)).access).toEqual({ clients: "Require", rules: [] });
});

it("a public key keeps all fields that the API server gave it", () => {
  const tokenKeys = { keys: [{ use: "sig", kty: "RSA", kid: "k", alg: "RS256", n: "AQAB", e: "AQAB" }] };
  expect(parseAccessFile(JSON.stringify({ ...WHOLE, tokenKeys }))).toMatchObject({ tokenKeys });
});
