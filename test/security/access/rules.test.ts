import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseAccessFile } from "../../../src/security/access/access-file.ts";
import { Authenticator } from "../../../src/security/access/authenticator.ts";
import { authorizeCommand, authorizeQuery } from "../../../src/server/gate/authorize.ts";
import { Permissions } from "../../../src/server/gate/permissions.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import { joinPem } from "../../../src/security/certificates/pem.ts";
import { loadCredentials } from "../../../src/security/credentials/credentials.ts";
import { Operation as Call } from "../../../src/client/operation.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { Command } from "../../../src/store/commands.ts";
import { includesKey, oneKey, TO_THE_END } from "../../../src/store/key-range.ts";
import type { Operation, Transaction } from "../../../src/store/transactions/transaction.ts";
import { AUDIENCE, Issuer, ISSUER, nowS } from "./issuer.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

describe("permissions", () => {
  const permissions = new Permissions([
    { prefix: "b", may: "write" },
    { prefix: "r", may: "read" },
  ]);
  const nest = (parts: Partial<Transaction>): Operation & Transaction => ({
    type: "transaction",
    compares: [],
    success: [],
    failure: [],
    ...parts,
  });
  const judge = (step: Operation): unknown => {
    const transaction = nest({ success: [nest({ failure: [step] })] });
    return authorizeCommand(permissions, { type: "transaction", transaction, retry: { kind: "none" } });
  };

  it("show the TTLs only of keys that may be read", () => {
    const judged = [
      ["b", "r"],
      ["b", "x", "r"],
    ].map((keys) => authorizeQuery(permissions, { type: "ttls", keys: keys.map(bytes) }));
    expect(judged).toEqual([null, { action: "read", key: bytes("x") }]);
  });

  it("never cover a range that has a key outside the prefix", async () => {
    const any = fc.array(fc.constantFrom(0, 0x61, 0x62, 0x63, 0xff), { maxLength: 2 }).map((list) => Buffer.from(list));
    const holds = (start: Buffer, end: Buffer, key: Buffer): boolean =>
      !permissions.write.covers({ start, end }) || !includesKey({ start, end }, key) || key[0] === 0x62;
    await fc.assert(fc.property(any, any, any, holds), { numRuns: 5_000 });
  });

  it.each<[string, string[], (key: Uint8Array) => Operation]>([
    ["put", ["b"], (key) => ({ type: "put", key, value: null, lease: null, returnPrevious: true })],
    ["delete", ["b"], (key) => ({ type: "delete", ...oneKey(key), returnPrevious: true })],
    ["open-ended delete", [], (start) => ({ type: "delete", start, end: TO_THE_END, returnPrevious: false })],
    ["read", ["b", "r"], (key) => ({ type: "range", ...oneKey(key), revision: 0, limit: 0, only: "count" })],
    [
      "compare",
      ["b", "r"],
      (key) => nest({ compares: [{ ...oneKey(key), relation: "equal", target: "version", operand: 0 }] }),
    ],
  ])("apply to a nested %s", (_name, allowed, stepFor) => {
    expect(["b", "r", "x"].filter((key) => judge(stepFor(bytes(key))) === null)).toEqual(allowed);
  });

  it("deny unknown commands", () => {
    expect(authorizeCommand(permissions, { type: "unheardOf" } as unknown as Command)).not.toBeNull();
  });
});

it.each([
  { token: "a", prefx: "a/", may: "write" },
  { token: "a", prefix: null, may: "write" },
  { token: "a", prefix: "a/", may: "backup" },
  { token: "a", may: "administer" },
  { token: "a", prefix: "", may: "write" },
  { token: "a", may: "write", maxBytes: "1Mi" },
  { token: "a", may: "write", maxLeases: -1 },
  { token: "a", namespace: "b", may: "read" },
  { serviceAccount: "a", may: "read" },
  { namespace: "a", serviceAccount: "", may: "read" },
])("access.json cannot have the rule %j", (rule) => {
  expect(() => parseAccessFile(JSON.stringify({ clients: "Require", rules: [rule] }))).toThrow("rules[0]");
});

it("a broken access.json at the start admits no client, and a broken tls.pem replaces nothing", async () => {
  const directory = await mkdtemp(join(tmpdir(), "synod-access-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const good = selfSigned();
  await writeFile(join(directory, "access.json"), "{");
  await writeFile(join(directory, "tls.pem"), joinPem(good));
  const files = await SecurityFiles.read(directory);
  expect(files.access).toEqual({ clients: "Require", rules: [] });
  for (const text of [joinPem({ ...good, key: selfSigned().key }), good.key, "", joinPem(good).padEnd(10_000_000)]) {
    await writeFile(join(directory, "tls.pem"), text);
    await files.refresh();
    expect([files.tls?.key, files.status().problems[1]]).toEqual([good.key, expect.stringContaining("tls.pem")]);
  }
});

it("a security file that is corrupt when it first appears closes what it protects, until it is good", async () => {
  const directory = await mkdtemp(join(tmpdir(), "synod-rules-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const files = await SecurityFiles.read(directory);
  const after = async (change: Promise<void>): Promise<unknown> => {
    await change;
    await files.refresh();
    return [files.access?.clients, files.lacksTls];
  };
  const { cert } = selfSigned();
  expect(await after(Promise.resolve())).toEqual([undefined, false]);
  expect(await after(writeFile(join(directory, "access.json"), "{"))).toEqual(["Require", false]);
  expect(await after(rm(join(directory, "access.json")))).toEqual(["Require", false]);
  // A CA asks for client certificates, and those need TLS.
  expect(await after(writeFile(join(directory, "ca.crt"), cert))).toEqual(["Require", true]);
  expect(await after(writeFile(join(directory, "tls.pem"), joinPem(selfSigned())))).toEqual(["Require", false]);
  const good = JSON.stringify({ clients: "Accept", rules: [] });
  expect(await after(writeFile(join(directory, "access.json"), good))).toEqual(["Accept", false]);
});

it("a client refuses an empty CA instead of trusting the public ones", async () => {
  await expect(loadCredentials({ ca: "", token: "secret" })).rejects.toThrow("the CA is empty");
});

it("a token is verified once, also during a flood from another address, and still expires", async () => {
  const issuer = new Issuer("first");
  const token = await issuer.token("shop:worker");
  let nowMs = Date.now();
  const trust = { audience: AUDIENCE, issuer: ISSUER, tokenKeys: { keys: [issuer.jwk] } };
  const authenticator = new Authenticator({ clients: "Require", rules: [], ...trust }, () => nowMs);
  const flood = Promise.allSettled(
    Array.from({ length: 820 }, (_, n) => authenticator.authenticate(`a.b.${n}`, "foe")),
  );
  expect(() => authenticator.authenticate("a.b.c", "foe")).toThrow("Tokens that wait for their check");
  const principal = await authenticator.authenticate(token, "friend");
  expect(authenticator.authenticate(token, "friend")).toBe(principal);
  nowMs += 3_600_000;
  expect(() => authenticator.authenticate(token, "friend")).toThrow("expired");
  await flood;
});

it("a pod's default token is refused for its audience, although it is also valid for a year", async () => {
  const issuer = new Issuer("first");
  const token = await issuer.token("shop:worker", { aud: [ISSUER], exp: nowS() + 365 * 24 * 3600 });
  const trust = { audience: AUDIENCE, issuer: ISSUER, tokenKeys: { keys: [issuer.jwk] } };
  const authenticator = new Authenticator({ clients: "Require", rules: [], ...trust }, Date.now);
  await expect(authenticator.authenticate(token, "friend")).rejects.toThrow(`its audience is not ${AUDIENCE}`);
});

it("a denied retry does not claim that the first attempt changed nothing", () => {
  const outcomes: unknown[] = [];
  const write = { type: "delete", key: bytes("a"), prevRevision: null } as const;
  const call = new Call({ op: "write", write, idempotencyKey: "k" }, (outcome) => void outcomes.push(outcome));
  call.attemptFailed(new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN"));
  call.deny(new SynodError("SYNOD_ERR_FORBIDDEN"));
  expect(outcomes).toMatchObject([{ code: "SYNOD_ERR_OUTCOME_UNKNOWN" }]);
});
