import { type Configuration, isQuorum, isVoter } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Message } from "../../../paxos/messages.ts";
import { decodeValue } from "../../../paxos/value.ts";
import type { CommandRules } from "../../state-machine.ts";

/**
 * Tracks which members have a full disk, and whether a quorum that this member can reach has free space (rule 15, full
 * disk).
 */
export class DiskSpace {
  readonly #self: MemberId;
  /** Whether each disk is full: this member's own, and those of the members it has a link with. */
  readonly #disks = new Map<MemberId, boolean>();

  constructor(self: MemberId) {
    this.#self = self;
    this.#disks.set(self, false);
  }

  /** Whether this member's own disk is full. */
  get full(): boolean {
    return this.#isFull(this.#self);
  }

  set(member: MemberId, full: boolean): void {
    this.#disks.set(member, full);
  }

  /** The link to `member` is gone, so it cannot take part in a quorum, whatever the state of its disk. */
  forget(member: MemberId): void {
    this.#disks.delete(member);
  }

  /**
   * Whether this member, as a leader, refuses commands that grow the state. It does when its own disk is full, or when
   * no quorum that it can reach has free space. If it reaches no quorum at all, full disks are not the reason, and it
   * refuses nothing.
   */
  refusesGrowth(configuration: Configuration): boolean {
    return (
      this.full || (isQuorum(configuration, (voter) => this.#disks.has(voter)) && !this.#reachesSpace(configuration))
    );
  }

  /**
   * A linked voter with free space that should lead instead of this member. Null if there is none, if this member can
   * keep leading, or if no leader would find a quorum with free space. Only voters for which `accepts` returns true are
   * considered. The voter itself decides with `mayLead`.
   */
  successor(configuration: Configuration, accepts: (voter: MemberId) => boolean): MemberId | null {
    if (
      !isVoter(configuration, this.#self) ||
      !this.refusesGrowth(configuration) ||
      !this.#spaceMayRemain(configuration)
    )
      return null;
    return (
      configuration.voters.find(
        ({ id: memberId }) => memberId !== this.#self && this.#hasSpace(memberId) && accepts(memberId),
      )?.id ?? null
    );
  }

  /**
   * Whether to accept leadership from a leader that offers it. Refuses if no reachable quorum has free space, unless no
   * member could do better.
   */
  mayLead(configuration: Configuration): boolean {
    return this.#reachesSpace(configuration) || !this.#spaceMayRemain(configuration);
  }

  /**
   * Whether a quorum of voters might have free space. A voter is assumed to have space until it reports a full disk.
   */
  #spaceMayRemain(configuration: Configuration): boolean {
    return isQuorum(configuration, (voter) => !this.#isFull(voter));
  }

  #reachesSpace(configuration: Configuration): boolean {
    return isQuorum(configuration, (voter) => this.#hasSpace(voter));
  }

  #hasSpace(member: MemberId): boolean {
    return this.#disks.get(member) === false;
  }

  #isFull(member: MemberId): boolean {
    return this.#disks.get(member) === true;
  }
}

/**
 * Whether storing the message's values would grow the state. A member that is nearly out of space ignores such
 * messages, as if they were lost.
 */
export function bringsGrowth(message: Message, { grows }: CommandRules): boolean {
  if (message.type !== "accept" && message.type !== "chosenEntries") return false;
  return message.values.some((bytes) => {
    const value = decodeValue(bytes);
    return value.kind === "commands" && value.commands.some(grows);
  });
}
