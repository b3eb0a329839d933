import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText, readText } from "../../base/input/text-file.ts";
import type { KeyRing } from "../cluster-key/key-ring.ts";
import { SynodError } from "../../base/errors/synod-error.ts";

/** The CA that a client of a secure cluster trusts, and the token that identifies it. */
export interface TokenCredentials {
  /** The CAs to trust, as PEM. Default: the CAs that Node.js trusts. */
  readonly ca?: string | undefined;
  /** If this is a function, it is called for each new connection, so it can return a renewed token. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /** The name that the member's certificate must have. Default: the endpoint's host, or `localhost` for loopback. */
  readonly servername?: string | undefined;
}

/** Gives all permissions, also those of an administrator. Embedded members admit nobody else. */
export interface KeyCredentials {
  /** The cluster key, as 64 hex digits. While you replace it, give the new key and the old one. */
  readonly key: string | readonly string[];
}

/**
 * How a client verifies members and identifies itself. A string is a directory with the files `ca.crt` and `token`,
 * which are read again for each connection. With credentials, all endpoints use TLS, whatever their scheme.
 */
export type Credentials = string | TokenCredentials | KeyCredentials;

/** A client's `Credentials`, or the ring of cluster keys that members, the controller and administrators use. */
export type AnyCredentials = Credentials | { readonly keys: KeyRing };

let processDefault: AnyCredentials | undefined;

/** Sets the credentials for all connections of this process that have none of their own. */
export function setDefaultCredentials(credentials: AnyCredentials | undefined): void {
  processDefault = credentials;
}

/** Returns the cluster keys if given, otherwise the process-wide default, or else the directory in SYNOD_CREDENTIALS. */
export function defaultCredentials(keys?: KeyRing | null): AnyCredentials | undefined {
  if (keys !== undefined && keys !== null) return { keys };
  return processDefault ?? (process.env["SYNOD_CREDENTIALS"] || undefined);
}

/** The credentials that a client's option stands for. */
export function chooseCredentials(option: Credentials | false | undefined): AnyCredentials | undefined {
  return option === false ? undefined : (option ?? defaultCredentials());
}

/** The endpoints in the `url` file of a credentials directory, if it has one. */
export function endpointsIn(credentials: AnyCredentials | undefined): string | undefined {
  if (typeof credentials !== "string") return undefined;
  const path = join(credentials, "url");
  return existsSync(path) ? decodeText(readFileSync(path), path).trim() : undefined;
}

/** Reads the current CA and token. Throws `SYNOD_ERR_UNAUTHENTICATED`, whose message never includes the token. */
export async function loadCredentials(
  credentials: string | TokenCredentials,
): Promise<TokenCredentials & { readonly token: string | undefined }> {
  try {
    const given = typeof credentials === "string" ? await readDirectory(credentials) : credentials;
    // Refuse an empty CA, because Node would take it as a request to trust all public CAs.
    if (given.ca === "") throw new Error("the CA is empty");
    const token = (typeof given.token === "function" ? await given.token() : given.token)?.trim();
    if (token !== undefined && !/^[\x21-\x7e]+$/.test(token))
      throw new Error("the token must be printable ASCII without spaces");
    return { ...given, token };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new SynodError("SYNOD_ERR_UNAUTHENTICATED", `Cannot load the credentials: ${why.replace(/\.$/, "")}.`);
  }
}

async function readDirectory(directory: string): Promise<TokenCredentials> {
  const [ca, token] = await Promise.all(["ca.crt", "token"].map((name) => readText(join(directory, name))));
  if (!ca?.includes("CERTIFICATE-----")) throw new Error(`${join(directory, "ca.crt")} has no certificate in PEM`);
  return { ca, token };
}
