import { isDeepStrictEqual } from "node:util";
import type { Service } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { MAX_MEMBERS } from "../../base/limits.ts";
import { isDialable } from "../../net/host-port.ts";
import { allMembers, type Configuration, isVoter, type MemberInfo } from "../../paxos/configuration.ts";
import { encodeCommand } from "../../store/commands.ts";
import type { VersionedAttributes, AttributesEntry } from "../../store/attributes-table.ts";
import { catchUp } from "../read-barrier.ts";

/**
 * How often `edit` tries its compare-and-swap. A swap fails only because another one succeeded, so this is enough for
 * all members to start at once.
 */
const MAX_SWAPS = 4 * MAX_MEMBERS;

/** A member or a reservation, as the member attributes and the configuration describe it together. */
export interface Listed extends AttributesEntry {
  /** The member's entry in the Paxos configuration. Null while `member add` has only reserved its place. */
  readonly info: MemberInfo | null;
  readonly votes: boolean;
}

export interface AttributesSource extends Pick<Service, "read" | "write"> {
  readonly configuration: Configuration;
  readonly attributes: VersionedAttributes;
}

/** Reads and changes the replicated member attributes through one member. */
export class MemberAttributes {
  readonly #source: AttributesSource;
  readonly #scheme: string;

  /** `peerUrls` are this member's. Their scheme, such as `https`, is assumed for all members. */
  constructor(source: AttributesSource, peerUrls: readonly string[] = []) {
    this.#source = source;
    this.#scheme = peerUrls[0]?.split(":")[0] ?? "http";
  }

  /** The id that etcd's clients see: the one that `member add` assigned, or else the first half of `memberId`. */
  etcdIdOf(memberId: string): string {
    return this.#entryOf(memberId)?.etcdId ?? memberId.slice(0, 16);
  }

  /** The members, then the reservations, as far as this member knows them. */
  list(): Listed[] {
    const members = allMembers(this.#source.configuration).map((info) => this.#describe(info));
    const others = this.#liveEntries().filter((entry) => !members.some(({ etcdId }) => etcdId === entry.etcdId));
    return [...members, ...others.map((entry) => ({ ...entry, info: null, votes: false }))];
  }

  wasRemoved(memberId: string | null): boolean {
    return this.#source.configuration.removed.some((id) => id === memberId);
  }

  /** Whether the table of member attributes still has an entry of a removed member. Every `edit` drops those. */
  get hasLeftovers(): boolean {
    return this.#liveEntries().length < this.#source.attributes.entries.length;
  }

  /**
   * Changes the entries, and resolves once this member has applied the change. `change` runs on the latest entries
   * until it changes nothing, so it must be idempotent. It may throw to refuse.
   */
  async edit(change: (entries: readonly AttributesEntry[]) => readonly AttributesEntry[]): Promise<void> {
    for (let swaps = 0; swaps < MAX_SWAPS; swaps++) {
      await catchUp(this.#source);
      const { version, entries: before } = this.#source.attributes;
      const entries = change(this.#liveEntries());
      if (isDeepStrictEqual(entries, before)) return;
      await this.#swap({ version: version + 1, entries });
    }
    throw new SynodError("SYNOD_ERR_CHANGE_UNKNOWN");
  }

  #describe(info: MemberInfo): Listed {
    const { autoPromote = false, peerUrls = [], clientUrls = [] } = this.#entryOf(info.id) ?? {};
    // The address in the Paxos configuration overrides the stored peer URLs, because `synod member` can change it.
    const dialed = `${this.#scheme}://${info.address}`;
    return {
      etcdId: this.etcdIdOf(info.id),
      memberId: info.id,
      autoPromote,
      peerUrls: peerUrls.includes(dialed) ? peerUrls : [dialed],
      clientUrls,
      info,
      votes: isVoter(this.#source.configuration, info.id),
    };
  }

  #entryOf(memberId: string): AttributesEntry | undefined {
    return this.#source.attributes.entries.find((entry) => entry.memberId === memberId);
  }

  #liveEntries(): AttributesEntry[] {
    return this.#source.attributes.entries.filter(({ memberId }) => !this.wasRemoved(memberId));
  }

  #swap(attributes: VersionedAttributes): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#source.write(encodeCommand({ type: "swapAttributes", attributes }), (outcome) => {
        if (outcome instanceof SynodError) reject(outcome);
        else if (outcome.type === "refused") reject(new SynodError(outcome.code, "The members' URLs are too long."));
        else resolve();
      });
    });
  }
}

/** Replaces the entry that has the same etcd id, or else appends this one. */
export function withEntry(entries: readonly AttributesEntry[], given: AttributesEntry): AttributesEntry[] {
  const { etcdId, memberId, autoPromote, peerUrls, clientUrls } = given;
  const entry = { etcdId, memberId, autoPromote, peerUrls, clientUrls };
  const index = entries.findIndex((each) => each.etcdId === etcdId);
  return index === -1 ? [...entries, entry] : entries.with(index, entry);
}

/** The host:port in a peer URL. Null unless a member could dial it. */
export function addressOf(peerUrl: string): string | null {
  const address = /^(?:http|unix)s?:\/\/([!-~]+)$/.exec(peerUrl)?.[1];
  return address !== undefined && isDialable(address) ? address : null;
}

/** Whether etcd's clients see this member as a learner. One added as a voter shows as unstarted until it votes. */
export function isLearner({ votes, autoPromote }: Listed): boolean {
  return !votes && !autoPromote;
}
