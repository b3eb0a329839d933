import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { Job } from "../../../src/net/scheduler/job.ts";
import { TaskQueue } from "../../../src/net/scheduler/task-queue.ts";
import type { CallContext } from "../../../src/etcd/call-context.ts";
import { NO_USERS } from "../../../src/etcd/users/call-auth.ts";
import { type LoginOptions, readLogins } from "../../../src/etcd/users/login-options.ts";
import { hashToken } from "../../../src/etcd/users/tokens.ts";
import { TokenTable } from "../../../src/store/etcd-users/token-table.ts";

const ALICE = { user: "alice", revision: 3 };
const call = { job: new Job(new TaskQueue("client")), signal: new AbortController().signal } as CallContext;
const directory = mkdtempSync(join(tmpdir(), "synod-jwt-"));
afterAll(() => rmSync(directory, { recursive: true }));
const PAIRS = { rsa: generateKeyPairSync("rsa", { modulusLength: 2048 }), ed: generateKeyPairSync("ed25519") };
for (const [name, { privateKey, publicKey }] of Object.entries(PAIRS)) {
  writeFileSync(join(directory, name), privateKey.export({ type: "pkcs8", format: "pem" }));
  writeFileSync(join(directory, `${name}.pub`), publicKey.export({ type: "spki", format: "pem" }));
}

const jwt = (fields: string): LoginOptions => ({
  etcdAuthToken: `jwt,${fields.replaceAll("key=", `key=${directory}/`)}`,
});

function setTime(ms: number): void {
  vi.setSystemTime(ms);
  onTestFinished(() => void vi.useRealTimers());
}

test("a simple token expires when it was not used for its TTL", async () => {
  const { tokens } = await readLogins({ etcdAuthTokenTtl: 10 });
  const state = { ...NO_USERS, tokens: new TokenTable() };
  state.tokens.add({ ...ALICE, hash: hashToken("token"), expiresAtMs: 10_000 });
  const users = [9_999, 19_998, 29_998].map((ms) => (setTime(ms), tokens.principalOf("token", state)?.user));
  expect(users).toEqual(["alice", "alice", undefined]);
});

test.each([
  ["RS256", "priv-key=rsa", "pub-key=rsa.pub"],
  ["PS512", "priv-key=rsa,pub-key=rsa.pub", "pub-key=rsa.pub"],
  ["EdDSA", "priv-key=ed", "pub-key=ed.pub"],
  ["HS256", "priv-key=ed", "priv-key=ed"],
])("a JWT with %s works at another member until its TTL is over", async (method, signing, verifying) => {
  const signer = await readLogins(jwt(`sign-method=${method},${signing},ttl=1m30s`));
  const { tokens } = await readLogins(jwt(`sign-method=${method},${verifying}`));
  setTime(0);
  const token = await signer.tokens.issue(ALICE, call);
  await tokens.verify?.(token, call);
  const users = [89_999, 90_000].map((ms) => (setTime(ms), tokens.principalOf(token, NO_USERS)?.user));
  expect(users).toEqual(["alice", undefined]);
});

test.each<LoginOptions>([
  { etcdBcryptCost: 3 },
  { etcdBcryptCost: 15 },
  { etcdAuthTokenTtl: -1 },
  { etcdAuthToken: "other" },
  { etcdRootPassword: "" },
  { etcdRootPassword: "x".repeat(73) },
  jwt("sign-method=none,priv-key=rsa"),
  jwt("sign-method=RS256"),
  jwt("sign-method=RS256,priv-key=missing"),
  jwt("sign-method=RS256,priv-key=ed"),
  jwt("sign-method=RS256,priv-key=ed,pub-key=rsa.pub"),
  jwt("sign-method=HS256,pub-key=rsa.pub"),
  jwt("sign-method=RS256,priv-key=rsa,ttl=5"),
  jwt("sign-method=RS256,priv-key=rsa,tll=5s"),
])("bad settings are refused: %#", async (options) => {
  await expect(readLogins(options)).rejects.toMatchObject({ code: "SYNOD_ERR_BAD_REQUEST" });
});
