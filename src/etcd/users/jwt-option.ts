import { createPrivateKey, createPublicKey, createSecretKey } from "node:crypto";
import { readFile } from "node:fs/promises";
import { base64url, errors, jwtVerify } from "jose";
import { readText } from "../../base/input/text-file.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { parseDuration } from "../../base/input/go-duration.ts";
import type { JwtSettings } from "./signed-tokens.ts";

const ALGORITHM = /^([HRPE]S(256|384|512)|EdDSA)$/;
const FIELD = /^(sign-method|pub-key|priv-key|ttl)=(.*)$/;

/** Reads the fields after `jwt,` in etcd's `--auth-token`, and their files. Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function readJwtOption(fields: readonly string[]): Promise<JwtSettings> {
  try {
    const given = new Map<string, string>();
    for (const field of fields) {
      const [, name, value = ""] = FIELD.exec(field) ?? [];
      if (name === undefined || given.has(name)) throw new Error(`"${field}" is unknown or repeated`);
      if (value !== "") given.set(name, value);
    }
    const algorithm = given.get("sign-method") ?? "";
    if (!ALGORITHM.test(algorithm)) throw new Error("sign-method must name an algorithm, such as RS256");
    const ttlMs = parseDuration(given.get("ttl") ?? "5m") ?? 0;
    if (ttlMs <= 0) throw new Error("ttl must be a duration, such as 10m");
    const settings = { algorithm, ttlMs, ...(await readKeys(algorithm, given.get("priv-key"), given.get("pub-key"))) };
    await requireFittingKey(settings);
    return settings;
  } catch (error) {
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot use the settings for JWTs: ${(error as Error).message}.`);
  }
}

async function readKeys(
  algorithm: string,
  privateFile: string | undefined,
  publicFile: string | undefined,
): Promise<Pick<JwtSettings, "signingKey" | "verifyingKey">> {
  if (algorithm.startsWith("HS")) {
    // Read the secret as raw bytes and do not trim it. As in etcd, even a final newline is part of the key.
    const secret = privateFile === undefined ? null : await readFile(privateFile);
    if (secret === null || secret.toString().trim() === "") throw new Error("priv-key is missing or empty");
    return { signingKey: createSecretKey(secret), verifyingKey: createSecretKey(secret) };
  }
  const secret = privateFile === undefined ? null : await readText(privateFile);
  const pem = publicFile === undefined ? secret : await readText(publicFile);
  if (pem === null) throw new Error("it needs pub-key or priv-key");
  const verifyingKey = createPublicKey(pem);
  if (secret !== null && !createPublicKey(secret).equals(verifyingKey)) throw new Error("the two keys do not match");
  return { signingKey: secret === null ? null : createPrivateKey(secret), verifyingKey };
}

/** Throws if the key does not fit the algorithm. With a fitting key, a dummy JWT fails only for its signature. */
async function requireFittingKey({ algorithm, verifyingKey }: JwtSettings): Promise<void> {
  const token = [JSON.stringify({ alg: algorithm }), "{}", "unsigned"].map((part) => base64url.encode(part)).join(".");
  await jwtVerify(token, verifyingKey).catch((error: unknown) => {
    if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
  });
}
