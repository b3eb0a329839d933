import { createHash } from "node:crypto";
import { SynodError } from "../../base/errors/synod-error.ts";
import {
  anyObject,
  type Check,
  integer,
  listOf,
  nonEmptyText,
  object,
  oneOf,
  theOneField,
  wrong,
  textLike,
} from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";

/** The files in a key directory that secure client access. docs/how-to/security.md describes them. */
export const ACCESS_FILE = "access.json";
export const TLS_FILE = "tls.pem";
export const CA_FILE = "ca.crt";

/** `write` includes `read`. `backup` covers all keys, so it takes no prefix. */
export type Permission = "read" | "write" | "backup";

/** The principal that a rule applies to. A namespace without `serviceAccount` means all of its ServiceAccounts. */
export type Subject =
  | { readonly namespace: string; readonly serviceAccount?: string }
  | { readonly token: string }
  | { readonly commonName: string };

/** Grants a permission on the keys that start with the UTF-8 bytes of `prefix`. Without a prefix, it covers all keys. */
export type AccessRule = Subject & RuleLimits & { readonly prefix?: string; readonly may: Permission };

/** Limits for each principal that a rule applies to. If several rules have a limit, all of them hold. */
export interface RuleLimits {
  /** The principal cannot make the keys under the prefix larger than this. Each key counts with 64 bytes more. */
  readonly maxBytes?: number;
  /** How many leases the principal may hold in the cluster. */
  readonly maxLeases?: number;
  /** How many watches the principal may have open on one member. */
  readonly maxWatches?: number;
}

export interface StaticToken {
  readonly name: string;
  /** The SHA-256 of the token, as 64 hex digits. */
  readonly sha256: string;
}

/** The content of `access.json`. */
export interface AccessFile {
  /** `Require`: clients need TLS and credentials. `Accept`: clients without them may still read and write all keys. */
  readonly clients: "Accept" | "Require";
  /** The `aud` and `iss` that ServiceAccount tokens must have. Both are required with `tokenKeys`. */
  readonly audience?: string;
  readonly issuer?: string;
  /**
   * A second accepted token audience, valid only for the ServiceAccounts of one namespace. It lets their pods'
   * manifests request a token without naming that namespace.
   */
  readonly local?: { readonly namespace: string; readonly audience: string };
  /** The public keys that sign ServiceAccount tokens, as a JWKS. */
  readonly tokenKeys?: { readonly keys: readonly object[] };
  readonly tokens?: readonly StaticToken[];
  readonly rules: readonly AccessRule[];
}

const ruleFields = object<
  Partial<Record<"namespace" | "serviceAccount" | "token" | "commonName" | "prefix", string>> &
    RuleLimits & { may: Permission }
>(
  {
    namespace: nonEmptyText,
    serviceAccount: nonEmptyText,
    token: nonEmptyText,
    commonName: nonEmptyText,
    // Refuse an empty prefix, which would cover all keys. An unset variable in a template can produce one.
    prefix: nonEmptyText,
    may: oneOf("read", "write", "backup"),
    maxBytes: integer,
    maxLeases: integer,
    maxWatches: integer,
  },
  ["may"],
);

const rule: Check<AccessRule> = (value, path) => {
  const fields = ruleFields(value, path);
  const kind = theOneField(fields, ["namespace", "token", "commonName"], path);
  if (kind !== "namespace" && fields.serviceAccount !== undefined)
    throw wrong(path, `has a serviceAccount, which does not go with a ${kind}`);
  if (fields.may === "backup" && fields.prefix !== undefined)
    throw wrong(path, "cannot have a prefix, because a backup has all keys");
  return fields as AccessRule;
};

export const readRules = listOf(rule);

/** The record in a data directory that its data is secured. `rules` is absent if the member never had any. */
export interface Secured {
  readonly rules?: readonly AccessRule[];
}

export const readSecured = object<Secured>({ rules: readRules });

/** The `access.json` that opens a cluster to everybody, for messages. */
export const ACCEPT_ALL = '{"clients":"Accept","rules":[]}';

const digest = textLike(/^[0-9a-f]{64}$/, "64 lowercase hex digits");

const accessFile = object<AccessFile>(
  {
    clients: oneOf("Accept", "Require"),
    audience: nonEmptyText,
    issuer: nonEmptyText,
    local: object<NonNullable<AccessFile["local"]>>({ namespace: nonEmptyText, audience: nonEmptyText }, [
      "namespace",
      "audience",
    ]),
    // Allow unknown fields in a JWK, because RFC 7517 lets the Kubernetes API server add some.
    tokenKeys: object<NonNullable<AccessFile["tokenKeys"]>>({ keys: listOf(anyObject) }, ["keys"]),
    tokens: listOf(object<StaticToken>({ name: nonEmptyText, sha256: digest }, ["name", "sha256"])),
    rules: readRules,
  },
  ["clients", "rules"],
);

/**
 * A warning about the first rule that names an unlisted token, or null. It is not an error, because you revoke a token
 * by removing it from the list, and refusing that file would keep the token valid.
 */
export function unknownTokenIn({ tokens = [], rules }: AccessFile): string | null {
  const names = new Set(tokens.map(({ name }) => name));
  for (const [index, rule] of rules.entries()) {
    if ("token" in rule && !names.has(rule.token))
      return `rules[${index}] in ${ACCESS_FILE} has no effect, because no token has the name ${JSON.stringify(rule.token.slice(0, 64))}.`;
  }
  return null;
}

/** Identifies the text of a file in a member's status: the first 16 hex digits of its SHA-256. */
export function fileFingerprint(text: string): string {
  return sha256(text).slice(0, 16);
}

export function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/**
 * Parses `access.json`, or throws `SYNOD_ERR_BAD_REQUEST`. Unknown fields are errors at every depth: a misspelled
 * `prefix` would grant all keys, and an `expires` on a token would never take effect.
 */
export function parseAccessFile(json: string): AccessFile {
  try {
    const file = accessFile(parseJson(json, { firstLine: 1 }), "");
    if (file.tokenKeys !== undefined && (file.audience === undefined || file.issuer === undefined))
      throw wrong("tokenKeys", "needs an audience and an issuer");
    const digests = (file.tokens ?? []).map((token) => token.sha256);
    if (new Set(digests).size < digests.length) throw wrong("tokens", "has the same sha256 twice");
    return file;
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `${ACCESS_FILE} is invalid: ${error.message}`);
  }
}
