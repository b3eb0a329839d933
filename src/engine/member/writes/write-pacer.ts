import { assert } from "../../../base/codec/assert.ts";
import { Shares } from "../../../base/fair-shares.ts";
import { FULL_WEIGHT, LIGHT_WEIGHT, weightOfSize } from "../../state/weight.ts";

/**
 * Each cost class (see `WritePacer`) admits writes until this much weight is in flight. The last write may overshoot,
 * so that even the heaviest one gets in.
 */
const CLASS_WEIGHT = FULL_WEIGHT / 2;
/**
 * A flow (one principal's writes) with less weight than this in flight may exceed `CLASS_WEIGHT`, up to
 * `MAX_CLASS_WEIGHT`. So one busy client cannot shut out the others.
 */
const MODEST_WEIGHT = CLASS_WEIGHT / 4;
const MAX_CLASS_WEIGHT = 4 * FULL_WEIGHT;

export interface PacedWrite {
  readonly command: Uint8Array;
  /** The latest estimate of the write's cost; see `ReplicatedState.weigh`. */
  weight: number;
  /** The write's flow, for fair sharing; see `flowOf`. It matters only if `weight` is above 0. */
  flow: string;
}

/** The weight of the writes in a cost class: of all of them, and by flow. */
interface CostClass {
  weight: number;
  readonly flows: Shares;
}

const emptyCostClass = (): CostClass => ({ weight: 0, flows: new Shares() });

const bytesInWindow = ({ command: { length } }: PacedWrite): number => (weightOfSize(length) === 0 ? length : 0);

/**
 * The flow (the unit of fairness) of a command, from its first `senderBytes` bytes, which name its sender. All commands
 * without a sender, such as most plain puts, share one flow.
 */
export function flowOf(command: Uint8Array, senderBytes: number): string {
  return senderBytes === 0 ? "" : command.subarray(0, senderBytes).join();
}

/**
 * Limits the weight of the writes that are proposed or forwarded, and not applied (rule 26, bounded work). The budget
 * of the state machine bounds one command. This bounds how many expensive ones the next write can find ahead of it.
 *
 * Ordinary, light and heavy writes have a cost class each, so no kind can starve another. A flow that keeps a cost
 * class full does not shut out the others. Writes that are too small to have a weight for their size share a window of
 * bytes.
 */
export class WritePacer {
  readonly #classes = { ordinary: emptyCostClass(), light: emptyCostClass(), heavy: emptyCostClass() };
  #freeBytes: number;

  constructor(windowBytes: number) {
    this.#freeBytes = windowBytes;
  }

  /**
   * Whether this write must wait because too many bytes of small writes are in flight. The last write that gets in may
   * overshoot.
   */
  isWindowFullFor(write: PacedWrite): boolean {
    return this.#freeBytes <= 0 && bytesInWindow(write) > 0;
  }

  /** Whether the cost class of this write has room for it. */
  hasRoomFor({ weight, flow }: PacedWrite): boolean {
    const costClass = this.#costClassOf(weight);
    const isModest = costClass.flows.of(flow) < MODEST_WEIGHT;
    return costClass.weight < (isModest ? MAX_CLASS_WEIGHT : CLASS_WEIGHT);
  }

  add(write: PacedWrite): void {
    this.#freeBytes -= bytesInWindow(write);
    if (write.weight > 0) this.#count(write, write.weight);
  }

  remove(write: PacedWrite): void {
    this.#freeBytes += bytesInWindow(write);
    if (write.weight > 0) this.#count(write, -write.weight);
  }

  #count({ weight, flow }: PacedWrite, change: number): void {
    const costClass = this.#costClassOf(weight);
    costClass.weight += change;
    assert(costClass.weight >= 0, "a write leaves its cost class with the weight that it brought");
    costClass.flows.add(flow, change);
  }

  #costClassOf(weight: number): CostClass {
    if (weight < LIGHT_WEIGHT) return this.#classes.ordinary;
    return weight === LIGHT_WEIGHT ? this.#classes.light : this.#classes.heavy;
  }
}
