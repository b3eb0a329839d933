import { readFileSync } from "node:fs";

const FILE = "/etc/resolv.conf";

/** The domains that this machine appends to short host names; none on systems without a `resolv.conf`. */
export function readSearchDomains(): string[] {
  try {
    return searchDomainsIn(readFileSync(FILE, "utf8"));
  } catch {
    return [];
  }
}

/** The last `search` or `domain` line wins. */
export function searchDomainsIn(text: string): string[] {
  const last = [...text.matchAll(/^(?:search|domain)[ \t]+(.+)$/gm)].at(-1)?.[1] ?? "";
  return last
    .split(/\s+/)
    .map((domain) => domain.replace(/\.$/, "").toLowerCase())
    .filter((domain) => domain !== "");
}

/**
 * The location of a pod as NAMESPACE.svc.DOMAIN, from its search domains. Null on other machines, and in pods that use
 * the DNS of their node.
 */
export function podPlaceIn(searchDomains: readonly string[]): string | null {
  return searchDomains.find((domain) => /^[^.]+\.svc\../.test(domain)) ?? null;
}

/**
 * The DNS domain of the Kubernetes cluster, from the search domains of a pod; null whenever `podPlaceIn` returns null.
 */
export function clusterDomainIn(searchDomains: readonly string[]): string | null {
  return podPlaceIn(searchDomains)?.replace(/^[^.]+\.svc\./, "") ?? null;
}
