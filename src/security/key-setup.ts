// Writes the files of a secured cluster, for `synod secure` and `synod dev`. docs/how-to/security.md describes them.
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { chown, mkdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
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
import { CURRENT, readKeyDir } from "./cluster-key/key-directory.ts";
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

/** Creates the cluster key, unless the directory has one. */
export async function ensureKey(keyDir: string): Promise<void> {
  if (!existsSync(join(keyDir, CURRENT))) await writeSecret(join(keyDir, CURRENT), `${drawKey()}\n`);
  await readKeyDir(keyDir);
}

/** Creates a CA, a certificate for `hosts` and a first token, and returns the CA. Throws if one of them exists. */
export async function secureKeyDir(keyDir: string, hosts: readonly string[], client: NewClient): Promise<CertifiedKey> {
  refuseExisting(keyDir, [CA_KEY_FILE, TLS_FILE]);
  await accessWith(keyDir, client, drawKey());
  const { createCa } = await import("./certificates/issue-certificates.ts");
  const ca = await createCa("synod");
  await ensureKey(keyDir);
  await writeSecret(join(keyDir, CA_KEY_FILE), joinPem(ca));
  await renewCertificate(keyDir, hosts);
  await addToken(keyDir, client);
  return ca;
}

/** Replaces `tls.pem` with a new certificate for `hosts`, by default those of the old one. Returns the certificate. */
export async function renewCertificate(keyDir: string, hosts?: readonly string[]): Promise<X509Certificate> {
  const { issueServerCertificate } = await import("./certificates/issue-certificates.ts");
  const ca = await readPem(join(keyDir, CA_KEY_FILE));
  const names = hosts ?? namesIn(new X509Certificate((await readPem(join(keyDir, TLS_FILE))).cert));
  const server = await issueServerCertificate(ca, [...new Set([...names, ...LOCAL_NAMES])]);
  await writeSecret(join(keyDir, TLS_FILE), joinPem(server));
  return new X509Certificate(server.cert);
}

/** The host names and addresses that a certificate is for, apart from `LOCAL_NAMES`. */
export function namesIn({ subjectAltName = "" }: X509Certificate): string[] {
  const names = Array.from(subjectAltName.matchAll(/(?:DNS|IP Address):([^,]+)/g), ([, name = ""]) => name);
  return names.filter((name) => ![...LOCAL_NAMES, "0:0:0:0:0:0:0:1"].includes(name));
}

/** Adds a token to `access.json`, and writes it and the CA's certificate to the credentials directory. */
export async function addToken(keyDir: string, client: NewClient): Promise<void> {
  const token = drawKey();
  const access = await accessWith(keyDir, client, token);
  const ca = await readPem(join(keyDir, CA_KEY_FILE));
  await writeSecret(join(client.credentials, CA_FILE), ca.cert);
  await writeSecret(join(client.credentials, "token"), token);
  await writeSecret(join(keyDir, ACCESS_FILE), access);
}

/** The text of `access.json` with one more token. Throws if the client cannot be added. */
async function accessWith(keyDir: string, { name, credentials, rules }: NewClient, token: string): Promise<string> {
  refuseExisting(credentials, ["token", CA_FILE, CURRENT]);
  if (resolve(credentials) === resolve(keyDir)) throw badRequest("The credentials need a directory of their own.");
  const path = join(keyDir, ACCESS_FILE);
  const old: AccessFile = existsSync(path)
    ? parseAccessFile(await readFile(path, "utf8"))
    : { clients: "Require", rules: [] };
  const { tokens = [] } = old;
  if (tokens.some((other) => other.name === name))
    throw badRequest(`${path} already has a token named ${name}. Nothing was changed.`);
  const added = rules.filter((rule) => !old.rules.some((other) => isDeepStrictEqual(rule, other)));
  const access = { ...old, tokens: [...tokens, { name, sha256: sha256(token) }], rules: [...old.rules, ...added] };
  if (!access.rules.some((rule) => "token" in rule && rule.token === name))
    throw badRequest(`No rule in ${path} names ${name}, so give a prefix. Nothing was changed.`);
  return `${JSON.stringify(parseAccessFile(JSON.stringify(access)), null, 2)}\n`;
}

function refuseExisting(directory: string, names: readonly string[]): void {
  const found = names.map((name) => join(directory, name)).find((path) => existsSync(path));
  if (found !== undefined) throw badRequest(`${found} already exists. Nothing was changed.`);
}

async function readPem(path: string): Promise<CertifiedKey> {
  if (!existsSync(path)) throw badRequest(`There is no ${path}. \`synod secure init\` makes it. Nothing was changed.`);
  const pair = splitPem(await readFile(path, "utf8"));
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
