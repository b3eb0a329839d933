// Writes the files of a secured cluster, for `synod secure` and `synod dev`. docs/how-to/security.md describes them.
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { chown, mkdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { readText } from "../base/input/text-file.ts";
import { badRequest } from "../base/input/checks.ts";
import {
  ACCESS_FILE,
  type AccessFile,
  type AccessRule,
  CA_FILE,
  parseAccessFile,
  sha256,
  TLS_FILE,
} from "./access/access-file.ts";
import { type CertifiedKey, joinPem, splitPem } from "./certificates/pem.ts";
import { CURRENT } from "./cluster-key/key-directory.ts";
import { drawKey } from "./cluster-key/key.ts";

/** The CA with its private key. Members do not read it. */
export const CA_KEY_FILE = "ca.pem";
/** Every certificate covers these, so that commands on a member's own machine work. */
const LOCAL_NAMES = ["localhost", "127.0.0.1", "::1"];

/** A new token, and the directory for its credentials. */
export interface NewClient {
  readonly name: string;
  readonly credentials: string;
  /** The rules to add. They must name the token, or a client certificate that the caller issues. */
  readonly rules: readonly AccessRule[];
}

/** The outcome of adding a token. `ca` is null if the credentials lack it, because another CA has issued `tls.pem`. */
export interface Added extends Pick<AccessFile, "clients"> {
  readonly ca: CertifiedKey | null;
}

/** Creates the cluster key, unless the directory has one. */
export async function ensureKey(keyDir: string): Promise<void> {
  if (!existsSync(join(keyDir, CURRENT))) await writeSecret(join(keyDir, CURRENT), `${drawKey()}\n`);
}

/** Creates a CA, a certificate for `hosts` and a first token. Throws if one of them exists. */
export async function secureKeyDir(
  keyDir: string,
  hosts: readonly string[],
  client: NewClient,
): Promise<Added & { ca: CertifiedKey }> {
  refuseExisting(keyDir, [CA_KEY_FILE, TLS_FILE]);
  const { createCa } = await import("./certificates/issue-certificates.ts");
  const ca = await createCa("synod");
  // Add the token first. That can be refused, and a cluster key without access rules would start an open member.
  const added = await writeToken(keyDir, client, ca);
  await ensureKey(keyDir);
  await writeSecret(join(keyDir, CA_KEY_FILE), joinPem(ca));
  await renewCertificate(keyDir, hosts);
  return { ...added, ca };
}

/** Replaces `tls.pem` with a new certificate for its old names and `hosts`, and returns that. */
export async function renewCertificate(keyDir: string, hosts: readonly string[]): Promise<X509Certificate> {
  const { issueServerCertificate } = await import("./certificates/issue-certificates.ts");
  const { ca, old } = await readIssuer(keyDir);
  if (ca === null)
    throw badRequest(
      `${keyDir} has no ${CA_KEY_FILE} that issued its ${TLS_FILE}. Nothing was changed. Renew that where it was issued.`,
    );
  const server = await issueServerCertificate(ca, [
    ...new Set([...(old ? namesIn(old) : []), ...hosts, ...LOCAL_NAMES]),
  ]);
  await writeSecret(join(keyDir, TLS_FILE), joinPem(server));
  return new X509Certificate(server.cert);
}

/** The host names and addresses that a certificate is for, apart from `LOCAL_NAMES`. */
export function namesIn({ subjectAltName = "" }: X509Certificate): string[] {
  const names = Array.from(subjectAltName.matchAll(/(?:DNS|IP Address):([^,]+)/g), ([, name = ""]) => name);
  return names.filter((name) => ![...LOCAL_NAMES, "0:0:0:0:0:0:0:1"].includes(name));
}

/** Adds a token to an existing `access.json`, and writes its credentials. */
export async function addToken(keyDir: string, client: NewClient): Promise<Added> {
  if (!existsSync(join(keyDir, ACCESS_FILE)))
    throw badRequest(
      `${keyDir} has no ${ACCESS_FILE}. Copy a member's, or begin with \`synod secure init\`. Nothing was changed.`,
    );
  return writeToken(keyDir, client, (await readIssuer(keyDir)).ca);
}

async function writeToken(keyDir: string, client: NewClient, ca: CertifiedKey | null): Promise<Added> {
  const token = drawKey();
  const access = await accessWith(keyDir, client, token);
  if (ca !== null) await writeSecret(join(client.credentials, CA_FILE), ca.cert);
  await writeSecret(join(client.credentials, "token"), token);
  await writeSecret(join(keyDir, ACCESS_FILE), `${JSON.stringify(access, null, 2)}\n`);
  return { ca, clients: access.clients };
}

/** The content of `access.json` with one more token. Throws if the client cannot be added. */
async function accessWith(keyDir: string, { name, credentials, rules }: NewClient, token: string): Promise<AccessFile> {
  refuseExisting(credentials, ["token", CA_FILE, CURRENT]);
  if (resolve(credentials) === resolve(keyDir)) throw badRequest("The credentials need a directory of their own.");
  const path = join(keyDir, ACCESS_FILE);
  const old: AccessFile = existsSync(path) ? parseAccessFile(await readText(path)) : { clients: "Require", rules: [] };
  const { tokens = [] } = old;
  if (tokens.some((other) => other.name === name))
    throw badRequest(`${path} already has a token named ${name}. Nothing was changed.`);
  const added = rules.filter((rule) => !old.rules.some((other) => isDeepStrictEqual(rule, other)));
  const access = { ...old, tokens: [...tokens, { name, sha256: sha256(token) }], rules: [...old.rules, ...added] };
  if (!access.rules.some((rule) => "token" in rule && rule.token === name))
    throw badRequest(`No rule in ${path} names ${name}, so give a prefix. Nothing was changed.`);
  return parseAccessFile(JSON.stringify(access));
}

function refuseExisting(directory: string, names: readonly string[]): void {
  const found = names.map((name) => join(directory, name)).find((path) => existsSync(path));
  if (found !== undefined) throw badRequest(`${found} already exists. Nothing was changed.`);
}

/** The members' certificate, if there is one, and the CA in `ca.pem` unless that certificate is from another. */
async function readIssuer(keyDir: string): Promise<{ ca: CertifiedKey | null; old: X509Certificate | null }> {
  const [ca, tls] = [await readPem(join(keyDir, CA_KEY_FILE)), await readPem(join(keyDir, TLS_FILE))];
  const old = tls && new X509Certificate(tls.cert);
  return { old, ca: ca !== null && old?.verify(new X509Certificate(ca.cert).publicKey) === false ? null : ca };
}

async function readPem(path: string): Promise<CertifiedKey | null> {
  if (!existsSync(path)) return null;
  const pair = splitPem(await readText(path));
  if (pair === null) throw badRequest(`${path} must contain a private key and the certificate for that key.`);
  return pair;
}

/**
 * Writes a file that only its owner can read, in one step because members reread their files at any time. Under `sudo`,
 * it belongs to the owner of its directory, or the member could not read it.
 */
export async function writeSecret(path: string, text: string): Promise<void> {
  const [directory, temporary] = [dirname(path), `${path}.tmp`];
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await rm(temporary, { force: true });
  await writeFile(temporary, text, { mode: 0o600, flag: "wx", flush: true });
  const { uid, gid } = await stat(directory);
  if (process.getuid?.() === 0) await chown(temporary, uid, gid);
  await rename(temporary, path);
}
