import { podPlaceIn } from "../../net/resolver-files.ts";

/** Splits POD.SERVICE.NAMESPACE.svc.DOMAIN:PORT into the pod, the Service, the rest of the host name, and the port. */
const POD_ADDRESS = /^([^.]+)\.([^.]+)\.([^.]+\.svc\..+)(:\d+)$/;

/**
 * Corrects the addresses of pods in the configuration, after all members have moved to another namespace or Kubernetes
 * cluster: their volumes were moved, or restored from a backup. The members of a cluster share a headless Service, so
 * the other pods must be in the same location as this one. This way, the member never talks to members that still run
 * in the old location.
 */
export class Relocation {
  /** Where this process runs, as NAMESPACE.svc.DOMAIN; null outside of Kubernetes. */
  readonly #place: string | null;

  constructor(searchDomains: readonly string[]) {
    this.#place = podPlaceIn(searchDomains);
  }

  /** The address to dial for a peer at `address`. `own` is this member's address in the configuration. */
  correct(address: string, own: string | null): string {
    const [, , ownService] = POD_ADDRESS.exec(own ?? "") ?? [];
    const [, pod, service, , port] = POD_ADDRESS.exec(address) ?? [];
    return this.#place === null || service === undefined || service !== ownService
      ? address
      : `${pod}.${service}.${this.#place}${port}`;
  }
}
