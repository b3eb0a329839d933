import type { X509Certificate } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { isValidFor } from "../../security/certificates/tls-settings.ts";

/** The timeout of a reverse DNS lookup, which is one round trip to a name server. */
const REVERSE_MS = 1_000;
/** The most host names of a peer's certificate that are looked up in DNS for one connection. */
const MAX_LOOKUPS = 64;

export interface Dns {
  find(host: string): Promise<readonly string[]>;
  reverse(address: string): Promise<readonly string[]>;
}

export function reverseLookup(address: string): Promise<readonly string[]> {
  return new Resolver({ timeout: REVERSE_MS, tries: 1 }).reverse(address);
}

/**
 * Whether a caller at this IP address may use the certificate. It must name that address, or a host that DNS connects
 * with it in either direction. As in etcd, a certificate that names no host at all is valid everywhere.
 */
export async function namesCaller(certificate: X509Certificate, remoteAddress: string, dns: Dns): Promise<boolean> {
  const address = remoteAddress.replace(/^::ffff:(?=\d+\.)|%.*$/g, "");
  // Splitting at commas is safe, because Node escapes those inside a name.
  const entries = certificate.subjectAltName?.split(", ") ?? [];
  const names = entries.filter((entry) => entry.startsWith("DNS:")).map((entry) => entry.slice(4).toLowerCase());
  if (isValidFor(certificate, address)) return true;
  if (names.length === 0) return !entries.some((entry) => entry.startsWith("IP Address:"));
  const isNamed = (host: string): boolean =>
    names.some((name) => (name.startsWith("*.") ? host.endsWith(name.slice(1)) : host === name));
  const exact = names.filter((name) => !name.startsWith("*.")).slice(0, MAX_LOOKUPS);
  return anyIsTrue([
    dns.reverse(address).then((hosts) => hosts.some((host) => isNamed(host.toLowerCase()))),
    ...exact.map(async (name) => (await dns.find(name)).includes(address)),
  ]);
}

/** Resolves with true as soon as one check passes, without waiting for the others, or with false if none does. */
function anyIsTrue(checks: readonly Promise<boolean>[]): Promise<boolean> {
  const passes = checks.map(async (check) => (await check) || Promise.reject(new Error("no match")));
  return Promise.any(passes).catch(() => false);
}
