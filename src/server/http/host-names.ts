import { isIP } from "node:net";
import { parseHostPort } from "../../net/host-port.ts";

/** The most `Host` headers to cache as allowed. The cache is cleared when it is full. */
const MAX_KNOWN = 1_000;

export interface HostNamesOptions {
  /** Names that the operator allows. `*` allows every name. */
  readonly allowed: readonly string[];
  /** Domains that this machine appends to short names. */
  readonly searchDomains: readonly string[];
  /** The members of the cluster, with their addresses as host:port. */
  readonly members: () => readonly { readonly name: string; readonly address: string }[];
}

/**
 * The host names that requests may use to address a member. A web page can point its own name at an address in its
 * visitor's network (DNS rebinding). The browser then treats the member as the page's own server, and lets the page
 * read and write. But its requests still have the page's name in the `Host` header.
 */
export class HostNames {
  readonly #options: HostNamesOptions;
  /** Headers that were found to be allowed. */
  readonly #known = new Set<string>();

  constructor(options: HostNamesOptions) {
    this.#options = options;
  }

  /** Whether a request with this `Host` header may be answered. Browsers always send one. */
  allows(header: string | undefined): boolean {
    if (header === undefined || header === "" || this.#known.has(header)) return true;
    if (!this.#isAllowed(nameIn(header))) return false;
    if (this.#known.size >= MAX_KNOWN) this.#known.clear();
    this.#known.add(header);
    return true;
  }

  #isAllowed(name: string): boolean {
    if (isIP(name) !== 0 || name === "localhost" || name.endsWith(".localhost")) return true;
    const { allowed, members, searchDomains } = this.#options;
    const names = new Set([...allowed, ...members().flatMap(namesOfMember)].map((one) => one.toLowerCase()));
    if (names.has("*") || names.has(name)) return true;
    return searchDomains.some((domain) => name.endsWith(`.${domain}`) && names.has(name.slice(0, -domain.length - 1)));
  }
}

/** The name in a `Host` header, in lower case and without port, brackets or trailing dot. */
function nameIn(header: string): string {
  const host = parseHostPort(header)?.host ?? header.replace(/^\[(.*)\]$/, "$1");
  return host.replace(/\.$/, "").toLowerCase();
}

function namesOfMember({ name, address }: { readonly name: string; readonly address: string }): string[] {
  const host = parseHostPort(address)?.host ?? address;
  return [name, host, ...serviceNames(host)];
}

/**
 * The names of the cluster's Services on Kubernetes, if `host` is a pod's address: POD.CLUSTER-members.NAMESPACE.svc,
 * optionally followed by a domain.
 */
function serviceNames(host: string): string[] {
  const [pod = "", members = "", namespace = "", svc, ...domain] = host.split(".");
  if (svc !== "svc") return [];
  const cluster = members.replace(/-members$/, "");
  const endings = ["", `.${namespace}`, `.${namespace}.svc`, `.${[namespace, svc, ...domain].join(".")}`];
  const services = [cluster, `${cluster}-leader`, members, `${pod}.${members}`];
  return services.flatMap((service) => endings.map((ending) => service + ending));
}
