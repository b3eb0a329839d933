import { readText } from "../../base/input/text-file.ts";
import { parseJson } from "../../base/input/json.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";

/**
 * The current addresses of the peers. The configuration has an address for each, but members can come back at different
 * addresses, after new DHCP leases, for example.
 */
export class PeerAddresses {
  readonly #peersFile: string | undefined;
  readonly #relocate: (address: string) => string;
  /** Address overrides, and the address in the configuration that each one replaces. */
  readonly #moved = new Map<MemberId, { readonly from: string; readonly to: string }>();

  /**
   * `peersFile` maps member names to host:port, and takes precedence over all other sources for the names that it
   * lists. `relocate` corrects the address in the configuration.
   */
  constructor(peersFile: string | undefined, relocate: (address: string) => string) {
    this.#peersFile = peersFile;
    this.#relocate = relocate;
  }

  /**
   * Overrides the address of `peer` until the peer has a link, or another configured address. Returns whether the
   * address to dial has changed.
   */
  move(peer: MemberInfo, address: string): boolean {
    const isNews = address !== (this.#movedTo(peer) ?? peer.address);
    this.#moved.set(peer.id, { from: peer.address, to: address });
    return isNews;
  }

  /**
   * Drops the address override of `peer`. Call it when a link opens or closes, because the override becomes wrong when
   * the peer moves again, as a pod does at each restart.
   */
  forget(peer: MemberId): void {
    this.#moved.delete(peer);
  }

  /** The current host:port of a peer. Reads the file again each time. */
  async find(peer: MemberInfo): Promise<string> {
    return (await this.#listed(peer.name)) ?? this.#movedTo(peer) ?? this.#relocate(peer.address);
  }

  #movedTo({ id, address }: MemberInfo): string | null {
    const moved = this.#moved.get(id);
    return moved?.from === address ? moved.to : null;
  }

  async #listed(name: string): Promise<string | null> {
    if (this.#peersFile === undefined) return null;
    const addresses = parseJson(await readText(this.#peersFile), { firstLine: 1 });
    const known =
      typeof addresses === "object" && addresses !== null ? (addresses as Record<string, unknown>)[name] : undefined;
    return typeof known === "string" ? known : null;
  }
}
