import { readFileSync } from "node:fs";

const SETTINGS_FILE = "/etc/resolv.conf";
const HOSTS_FILE = process.platform === "win32" ? "C:/Windows/System32/drivers/etc/hosts" : "/etc/hosts";

/** The domains that this machine appends to short host names; none on systems without a `resolv.conf`. */
export function readSearchDomains(): string[] {
  return searchDomainsIn(readIfPossible(SETTINGS_FILE));
}

function readIfPossible(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** The full names that `host` may stand for, in the order in which the system tries them (resolv.conf(5)). */
export function fullNamesOf(host: string, settings = readIfPossible(SETTINGS_FILE)): string[] {
  if (host.endsWith(".")) return [host];
  const longer = searchDomainsIn(settings).map((domain) => `${host}.${domain}`);
  const enoughDots = Number(/^options\b.*\bndots:(\d+)/m.exec(settings)?.[1] ?? 1);
  return host.split(".").length > enoughDots ? [host, ...longer] : [...longer, host];
}

/** The addresses that the hosts file lists for `host`. */
export function listedAddressesOf(host: string, hosts = readIfPossible(HOSTS_FILE)): string[] {
  return hosts.split("\n").flatMap((line) => {
    const [address = "", ...names] = line.replace(/#.*/, "").trim().toLowerCase().split(/\s+/);
    return names.includes(host.toLowerCase()) ? [address] : [];
  });
}

/** The search domains in the text of a `resolv.conf`. The last `search` or `domain` line wins. */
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
