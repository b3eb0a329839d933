import { createHash } from "node:crypto";
import { SynodError } from "../errors/synod-error.ts";

/** The files in a key folder that secure client access. docs/security.md describes them. */
export const ACCESS_FILE = "access.json";
export const TLS_FILE = "tls.pem";
export const CA_FILE = "ca.crt";

/** `write` includes `read`. `backup` covers all keys, so it takes no prefix. */
export type Right = "read" | "write" | "backup";

/** The identity that a rule applies to. A namespace without `serviceAccount` means all of its ServiceAccounts. */
export type Subject =
  | { readonly namespace: string; readonly serviceAccount?: string }
  | { readonly token: string }
  | { readonly commonName: string };

/** Grants a right on the keys that start with the UTF-8 bytes of `prefix`. Without a prefix, it covers all keys. */
export type AccessRule = Subject & { readonly prefix?: string; readonly may: Right };

export interface StaticToken {
  readonly name: string;
  /** The SHA-256 of the token, as 64 hex digits. */
  readonly sha256: string;
}

/** The content of `access.json`. */
export interface AccessFile {
  /** `Require`: clients need TLS and an identity. `Accept`: clients without one may still read and write all keys. */
  readonly clients: "Accept" | "Require";
  /** The `aud` and `iss` that ServiceAccount tokens must have. Both are required with `tokenKeys`. */
  readonly audience?: string;
  readonly issuer?: string;
  /**
   * A second audience, valid only for the ServiceAccounts of one namespace. With it, their manifests do not have to
   * name that namespace.
   */
  readonly local?: { readonly namespace: string; readonly audience: string };
  /** The public keys that sign ServiceAccount tokens, as a JWKS. */
  readonly tokenKeys?: { readonly keys: readonly object[] };
  readonly tokens?: readonly StaticToken[];
  readonly rules: readonly AccessRule[];
}

type Fields = Readonly<Record<string, unknown>>;

const RIGHTS: readonly unknown[] = ["read", "write", "backup"];
const SUBJECTS = ["namespace", "token", "commonName"];

/** Identifies the text of a file in a member's status: the first 16 hex digits of its SHA-256. */
export function fileFingerprint(text: string): string {
  return sha256(text).slice(0, 16);
}

export function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/**
 * Parses `access.json`, or throws `SYNOD_ERR_BAD_REQUEST`. Unknown top-level fields are ignored, so that a newer
 * controller can add new ones. In a rule they are errors, because a misspelled `prefix` would grant all keys.
 */
export function parseAccessFile(text: string): AccessFile {
  const file = fieldsOf(parseJson(text), "the file");
  if (file["clients"] !== "Accept" && file["clients"] !== "Require") throw invalid("clients must be Accept or Require");
  if (file["tokenKeys"] !== undefined) {
    for (const name of ["audience", "issuer"]) checkName(file[name], name);
    checkEach(fieldsOf(file["tokenKeys"], "tokenKeys")["keys"], "tokenKeys.keys", () => {});
  }
  if (file["local"] !== undefined)
    for (const name of ["namespace", "audience"]) checkName(fieldsOf(file["local"], "local")[name], `local.${name}`);
  if (file["tokens"] !== undefined) checkEach(file["tokens"], "tokens", checkToken);
  checkEach(file["rules"], "rules", checkRule);
  return file as unknown as AccessFile;
}

function checkToken({ name, sha256 }: Fields, path: string): void {
  checkName(name, `${path}.name`);
  if (typeof sha256 !== "string" || !/^[0-9a-f]{64}$/.test(sha256))
    throw invalid(`${path}.sha256 must be 64 lowercase hex digits`);
}

function checkRule({ prefix = "", may, ...subject }: Fields, path: string): void {
  if (!RIGHTS.includes(may)) throw invalid(`${path}.may must be read, write or backup`);
  if (typeof prefix !== "string") throw invalid(`${path}.prefix must be a string`);
  if (may === "backup" && prefix !== "") throw invalid(`${path} cannot have a prefix, because a backup has all keys`);
  const kind = SUBJECTS.find((name) => name in subject);
  if (kind === undefined) throw invalid(`${path} needs a namespace, a token or a commonName`);
  for (const [name, value] of Object.entries(subject)) {
    const fits = name === kind || (kind === "namespace" && name === "serviceAccount");
    if (!fits) throw invalid(`${path} has the unexpected field ${JSON.stringify(name)}`);
    checkName(value, `${path}.${name}`);
  }
}

function checkEach(list: unknown, path: string, check: (item: Fields, path: string) => void): void {
  if (!Array.isArray(list)) throw invalid(`${path} must be a list`);
  list.forEach((item, index) => check(fieldsOf(item, `${path}[${index}]`), `${path}[${index}]`));
}

function checkName(value: unknown, path: string): void {
  if (typeof value !== "string" || value === "") throw invalid(`${path} must be a non-empty string`);
}

function fieldsOf(value: unknown, path: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw invalid(`${path} must be an object`);
  return value as Fields;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw invalid("it is not JSON");
  }
}

function invalid(why: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", `${ACCESS_FILE} is invalid: ${why}.`);
}
