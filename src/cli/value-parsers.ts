import { InvalidArgumentError } from "commander";
import { MAX_TTL_MS, MIN_TTL_MS, MAX_MEMBERS } from "../base/limits.ts";
import { isIdempotencyKey } from "../server/http/idempotency-key.ts";
import { endpointOrigin, splitEndpoints } from "../client/endpoint.ts";
import { isDialable, parseHostPort } from "../net/host-port.ts";
import { leaseFromText } from "../store/leases/lease-text.ts";
import type { LeaseId } from "../api/types.ts";
import { isMemberId, isMemberName } from "../paxos/ids.ts";

export const parseCount = wholeNumber(0);
export const parsePositive = wholeNumber(1);
export const parseNodeCount = wholeNumber(1, MAX_MEMBERS);
/** Parses the port of a local cluster's first node. The upper bound leaves room for the ports of the other nodes. */
export const parseFirstPort = wholeNumber(0, 65_000);

/** The units that a duration may have. */
const UNITS_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses a duration given in seconds or with a unit, such as 500ms or 5m. */
export function parseSeconds(text: string): number {
  const [, number, unit = "s"] = /^(\d{1,9}(?:\.\d{1,3})?)(ms|s|m|h|d)?$/.exec(text) ?? [];
  if (number === undefined)
    throw new InvalidArgumentError("It must be a number of seconds, or have a unit: 10, 0.5, 500ms, 5m.");
  return Math.round(Number(number) * UNITS_MS[unit as keyof typeof UNITS_MS]) / 1_000;
}

/** A duration that is valid as the TTL of a lease. */
export function parsePeriod(text: string): number {
  const seconds = parseSeconds(text);
  if (1_000 * seconds < MIN_TTL_MS || 1_000 * seconds > MAX_TTL_MS)
    throw new InvalidArgumentError("It must be from 1 second to 30 days, or 2592000 seconds.");
  return seconds;
}

/** The URL of a member, given as a URL, as host:port, or as a host alone. */
export function parseUrl(text: string): string {
  return endpointOrigin(text.trim(), (problem) => new InvalidArgumentError(`It ${problem}.`));
}

/** Collects the URLs of an argument that can be repeated. */
export function parseUrls(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, parseUrl(text)];
}

/** One or more URLs, separated by commas or spaces. Returns them separated by commas. */
export function parseEndpoints(text: string): string {
  const endpoints = splitEndpoints(text);
  return (endpoints.length === 0 ? [text] : endpoints).map(parseUrl).join(",");
}

/** Parses an HTTP URL, keeping its path. */
export function parsePageUrl(text: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new InvalidArgumentError("It must be an https or an http URL, such as http://127.0.0.1:8080.");
  if (url.username !== "" || url.password !== "")
    throw new InvalidArgumentError("It can have no user name and no password.");
  return text;
}

export function parseAddress(text: string): string {
  if (parseHostPort(text) === null) throw new InvalidArgumentError("It must be host:port, such as 127.0.0.1:7400.");
  return text;
}

/** A list of addresses and URLs, separated by commas. */
export function parseEtcdListen(text: string): string {
  for (const entry of text.split(",")) (entry.includes("://") ? parseEtcdUrls : parseAddress)(entry);
  return text;
}

/** A list of URLs, separated by commas. They may name Unix sockets. */
export function parseEtcdUrls(text: string): string {
  for (const entry of text.split(",")) if (!/^unixs?:\/\/./.test(entry)) parsePageUrl(entry);
  return text;
}

/** The address at which other members dial a member. Unlike an address to listen on, it has no wildcard. */
export function parseMemberAddress(text: string): string {
  if (isDialable(parseAddress(text))) return text;
  throw new InvalidArgumentError("It must be a host and a port that other members can dial, such as 10.0.0.1:7400.");
}

/** One or more host names without ports, separated by commas. `*` matches any name. */
export function parseHostNames(text: string): string[] {
  const names = text.split(",").map((name) => name.trim());
  if (!names.every((name) => name === "*" || /^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$/.test(name)))
    throw new InvalidArgumentError(
      "It must be host names without ports, separated by commas, such as synod.example.com.",
    );
  return names;
}

/** Stricter than `isMemberName`, so that the name needs no quotes in later commands. */
export function parseMemberName(text: string): string {
  if (!isMemberName(text) || !/^[a-z0-9]([\w.-]*[a-z0-9])?$/i.test(text)) {
    throw new InvalidArgumentError(
      'It must be 1 to 255 letters, digits, ".", "_" or "-", starting and ending with a letter or digit.',
    );
  }
  if (isMemberId(text))
    throw new InvalidArgumentError("It must not be 32 hex digits, because commands would mistake it for a member id.");
  return text;
}

export function parseMemberId(text: string): string {
  if (isMemberId(text)) return text;
  throw new InvalidArgumentError("It must be the member's id, which `synod status --json` shows for its endpoint.");
}

export function parseLease(text: string): LeaseId {
  const id = leaseFromText(text);
  if (id === null) throw new InvalidArgumentError("It must be a lease id: up to 16 hex digits.");
  return id;
}

export function parseIdempotencyKey(text: string): string {
  if (isIdempotencyKey(text)) return text;
  throw new InvalidArgumentError("It must be 1 to 256 printable ASCII characters, without a space at either end.");
}

/** The name of a Kubernetes object or namespace. */
export function parseKubernetesName(text: string): string {
  if (/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(text)) return text;
  throw new InvalidArgumentError('It must be a name as Kubernetes allows it: lower-case letters, digits, "-" and ".".');
}

function wholeNumber(min: number, max?: number): (text: string) => number {
  const range = max === undefined ? `, ${min} or more` : ` from ${min} to ${max}`;
  return (text) => {
    const value = Number(text);
    if (/^\d{1,16}$/.test(text) && value >= min && value <= (max ?? Number.MAX_SAFE_INTEGER)) return value;
    throw new InvalidArgumentError(`It must be a whole number${range}.`);
  };
}
