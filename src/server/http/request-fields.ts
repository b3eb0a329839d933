import type { IncomingHttpHeaders } from "node:http";
import { MAX_ADDRESS_LENGTH } from "../../net/host-port.ts";
import { badRequest, type Check, matching, unknownName } from "../../base/input/checks.ts";

const ADDRESS_PATTERN = /^(?:\[[0-9A-Fa-f:.%]+\]|[^\s:/?#@\\\x5b\]]+):([0-9]{1,5})$/;

export const readAddress = matching<string>(
  "the host:port of a member",
  (value) => {
    const text = typeof value === "string" && value.length <= MAX_ADDRESS_LENGTH ? value : "";
    const port = Number(ADDRESS_PATTERN.exec(text)?.[1] ?? 0);
    return port >= 1 && URL.canParse(`http://${text}`);
  },
  { type: "string", pattern: ADDRESS_PATTERN.source, maxLength: MAX_ADDRESS_LENGTH },
);

/**
 * The checked query parameters of a URL. Throws `SYNOD_ERR_BAD_REQUEST` for a repeated parameter, and for one that has
 * no check: a misspelled `prevRevision` must not turn a conditional write into an unconditional one.
 */
export function queryOf(url: string, checks: Readonly<Record<string, Check<unknown>>>): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  const mark = url.indexOf("?");
  if (mark === -1) return values;
  for (const part of url.slice(mark + 1).split("&")) {
    if (part === "") continue;
    const [name = ""] = part.split("=", 1);
    if (!Object.hasOwn(checks, name)) throw unknownName("The URL", "query parameter", name, Object.keys(checks));
    if (name in values) throw badRequest(`The URL has the query parameter ${name} more than once.`);
    values[name] = checks[name]?.(percentDecode(part.slice(name.length + 1).replaceAll("+", " "), name), name);
  }
  return values;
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
export function keyOfUrl(url: string, prefix: string): string {
  // Refuse a percent-encoded prefix such as `/v1/%6Bv/`. It can get here because the router matches the decoded path.
  if (!url.startsWith(prefix)) throw badRequest(`Write ${prefix} without percent-encoding.`);
  const mark = url.indexOf("?");
  return percentDecode(url.slice(prefix.length, mark === -1 ? undefined : mark), "key");
}

/** Returns one character for each byte. Node has already refused URLs that are not ASCII. */
function percentDecode(text: string, what: string): string {
  if (/%(?![0-9a-f]{2})/i.test(text))
    throw badRequest(`The ${what} has an invalid percent-encoding: % must be followed by two hex digits.`);
  return text.replaceAll(/%(..)/g, (_escape, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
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
