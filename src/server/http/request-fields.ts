import { isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders } from "node:http";
import { MAX_ADDRESS_LENGTH } from "../../base/system/host-port.ts";
import { decodeBase64 } from "../../base/input/base64.ts";
import { badRequest, oneOf, unknownName } from "../../base/input/checks.ts";
import type { Consistency } from "../../api/service.ts";

const encoder = new TextEncoder();
const DECIMAL = /^(0|[1-9][0-9]{0,15})$/;

const ADDRESS_PATTERN = /^(?:\[[0-9A-Fa-f:.%]+\]|[^\s:/?#@[\]]+):(\d{1,5})$/;
const MAX_PORT = 65_535;

/** Returns the host:port of a member. Throws `SYNOD_ERR_BAD_REQUEST` for anything else. */
export function readAddress(value: unknown, what: string): string {
  const text = typeof value === "string" && value.length <= MAX_ADDRESS_LENGTH ? value : "";
  const port = Number(ADDRESS_PATTERN.exec(text)?.[1] ?? 0);
  if (port < 1 || port > MAX_PORT) throw badRequest(`${what} must be the host:port of a member.`);
  return text;
}

/** The query parameters of a URL, percent-decoded. The methods return undefined for an absent parameter. */
export class QueryParameters {
  readonly #values = new Map<string, Uint8Array>();

  /**
   * Throws `SYNOD_ERR_BAD_REQUEST` for a repeated parameter, and for one that is not in `allowed`: a misspelled
   * `prevRevision` must not turn a conditional write into an unconditional one.
   */
  constructor(url: string, allowed: readonly string[]) {
    const mark = url.indexOf("?");
    if (mark === -1) return;
    for (const part of url.slice(mark + 1).split("&")) {
      if (part === "") continue;
      const equals = part.indexOf("=");
      const name = equals === -1 ? part : part.slice(0, equals);
      if (!allowed.includes(name)) throw unknownName("The URL", "query parameter", name, allowed);
      if (this.#values.has(name)) throw badRequest(`The URL has the query parameter ${name} more than once.`);
      this.#values.set(name, percentDecode(equals === -1 ? "" : part.slice(equals + 1).replaceAll("+", " "), name));
    }
  }

  bytes(name: string): Uint8Array | undefined {
    return this.#values.get(name);
  }

  /** A key or a prefix. It must be UTF-8, because text in another encoding would silently match nothing. */
  key(name: string): Uint8Array | undefined {
    const bytes = this.#values.get(name);
    if (bytes === undefined || isUtf8(bytes)) return bytes;
    throw badRequest(`The ${name} must be percent-encoded UTF-8. For binary keys, use a transaction or the client.`);
  }

  text(name: string): string | undefined {
    const bytes = this.#values.get(name);
    return bytes === undefined
      ? undefined
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  }

  /** The bytes of a cursor from an earlier response. */
  cursor(name: string): Uint8Array | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const bytes = decodeBase64(text, "base64url");
    if (bytes === null || bytes.length === 0) throw badRequest(`${name} must be the cursor from an earlier response.`);
    return bytes;
  }

  /** A decimal number from 0 to 2^53 - 1. */
  integer(name: string): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : parseInteger(text, name);
  }

  /** One of a few words. */
  choice<const T extends string>(name: string, ...choices: readonly T[]): T | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : oneOf(...choices)(text, name);
  }

  consistency(): Consistency {
    return this.choice("consistency", "linearizable", "local") ?? "linearizable";
  }
}

/**
 * Parses a decimal number from 0 to 2^53 - 1 without leading zeros. Otherwise throws `SYNOD_ERR_BAD_REQUEST`, with
 * `what` as the field name.
 */
export function parseInteger(text: string, what: string): number {
  const value = Number(text);
  if (!DECIMAL.test(text) || !Number.isSafeInteger(value))
    throw badRequest(`${what} must be a decimal number from 0 to 2^53 - 1.`);
  return value;
}

/**
 * Splits the target of a request. Usually it is a path, but a client that treats this member as a proxy sends a whole
 * URL, whose host then overrides the `Host` header (RFC 9112, section 3.2.2).
 */
export function splitTarget(target: string): { readonly path: string; readonly host: string | null } {
  const match = /^https?:\/\/([^/?#]*)(.*)$/is.exec(target);
  if (match === null) return { path: target, host: null };
  const [, host = "", rest = ""] = match;
  return { path: rest.startsWith("/") ? rest : `/${rest}`, host };
}

/** The key in a URL: everything between `prefix` and the query, percent-decoded. It can contain slashes. */
export function keyOfUrl(url: string, prefix: string): Uint8Array {
  // The router matches on the decoded path, so the raw URL may not start with the prefix.
  if (!url.startsWith(prefix)) throw badRequest(`Write ${prefix} without percent-encoding.`);
  const mark = url.indexOf("?");
  return percentDecode(url.slice(prefix.length, mark === -1 ? undefined : mark), "key");
}

/** Decodes percent-encoded text to bytes. Characters that are not encoded become UTF-8. */
function percentDecode(text: string, what: string): Uint8Array {
  if (!text.includes("%")) return encoder.encode(text);
  const source = encoder.encode(text);
  const bytes = new Uint8Array(source.length);
  let length = 0;
  for (let index = 0; index < source.length; index++) {
    if (source[index] !== 0x25) {
      bytes[length++] = source[index] as number;
      continue;
    }
    const high = hexDigit(source[index + 1]);
    const low = hexDigit(source[index + 2]);
    if (high === -1 || low === -1)
      throw badRequest(`The ${what} has an invalid percent-encoding: % must be followed by two hex digits.`);
    bytes[length++] = high * 16 + low;
    index += 2;
  }
  return bytes.slice(0, length);
}

function hexDigit(code: number | undefined): number {
  if (code === undefined) return -1;
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  const lower = code | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x57 : -1;
}

/**
 * Whether a browser sent the request on behalf of a web page from another origin. Such requests may not write or
 * connect. Otherwise any web page could use a cluster in its visitor's own network.
 */
export function isCrossOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host } = headers;
  if (origin === undefined) return false;
  return !URL.canParse(origin) || new URL(origin).host !== host;
}
