import { allMembers } from "../../../paxos/configuration.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { StateMemory } from "../../state/replicated-state.ts";
import type { Context } from "../context.ts";

type Needs = Pick<Context, "parts" | "plan" | "core" | "peers" | "state">;

/** The memory that a member's state uses, and its quota, in bytes. */
export interface MemoryUse {
  readonly usedBytes: number;
  readonly quotaBytes: number;
}

/**
 * The multiple of its quota that the state may reach if everything in it is deleted. Deletes are never refused,
 * although they take extra memory for a while.
 */
export const MAX_OVERSHOOT = 1.4;
/**
 * The hard limit for growth, as a multiple of the quota: `MAX_OVERSHOOT`, plus room for a buffer that the state machine
 * allocates in one piece.
 */
const CEILING = 1.5;

/**
 * Keeps the state small enough to fit in every member's memory (rule 15a, full memory). Each member reports its quota
 * to its peers. Once the leader's own state reaches the smallest quota, commands that grow the state wait (`full`), or
 * are refused (`exhausted`). The leader does not ask how much memory the others use: they have the same state, or soon
 * will. A member that is down still counts, because the state must fit when it comes back.
 */
export class MemoryQuota {
  readonly #context: Needs;
  /** The quotas of the other members, in bytes. */
  readonly #quotas = new Map<MemberId, number>();
  /** Whether memory was full when `observer.memorySpace` was last called, so that only changes are reported. */
  #wasFull = false;

  constructor(context: Needs) {
    this.#context = context;
  }

  /** This member's own memory usage and quota. */
  get own(): MemoryUse {
    return { usedBytes: usedBytes(this.#context.state.memory), quotaBytes: this.#context.plan.quotaBytes };
  }

  /**
   * This member's memory usage and quota, without `StateMemory.leftOver`. Only a later write can free that memory, so
   * it must not block writes.
   */
  get counted(): MemoryUse {
    const { memory } = this.#context.state;
    return {
      usedBytes: usedBytes({ ...memory, buffers: memory.buffers - memory.leftOver }),
      quotaBytes: this.#context.plan.quotaBytes,
    };
  }

  /** Whether the state has reached any member's quota, as far as this member knows. */
  get full(): boolean {
    const quota = this.smallestQuota;
    return this.counted.usedBytes >= quota || this.own.usedBytes >= CEILING * quota;
  }

  /**
   * Whether the state is at its memory quota even without what the state machine can free, or at `CEILING` times the
   * quota with it. Writes that grow the state are then refused. While it is only `full`, they wait.
   */
  get exhausted(): boolean {
    const { memory } = this.#context.state;
    const essential = usedBytes({ ...memory, buffers: memory.buffers - memory.expendable });
    return essential >= this.smallestQuota || usedBytes(memory) >= CEILING * this.smallestQuota;
  }

  get smallestQuota(): number {
    return Math.min(this.#context.plan.quotaBytes, ...this.#quotas.values());
  }

  /** Ignores a removed member that still runs. A member that is being added repeats its report every second. */
  peerReported(peer: MemberId, quotaBytes: number): void {
    if (this.#isMember(peer)) this.#quotas.set(peer, quotaBytes);
  }

  #isMember(peer: MemberId): boolean {
    return allMembers(this.#context.core.configuration).some(({ id }) => id === peer);
  }

  /**
   * Sends this member's quota to its peers. A leader also tells the observer when `exhausted` changes. Called every
   * second.
   */
  tick(): void {
    this.report(this.#context.peers.all());
    for (const peer of this.#quotas.keys()) if (!this.#isMember(peer)) this.#quotas.delete(peer);
    const full = this.#context.core.leads && this.exhausted;
    if (full !== this.#wasFull) this.#context.parts.observer.memorySpace?.(full);
    this.#wasFull = full;
  }

  report(peers: Iterable<MemberId>): void {
    for (const peer of peers)
      this.#context.peers.send(peer, { type: "memory", quotaBytes: this.#context.plan.quotaBytes });
  }
}

/** Objects on the JavaScript heap count twice; see `planMemory`. */
function usedBytes({ buffers, heap, deletions }: StateMemory): number {
  const bytes = buffers + 2 * heap;
  return Math.max(bytes, Math.floor((bytes + deletions) / MAX_OVERSHOOT));
}
