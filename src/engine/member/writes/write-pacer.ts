import { assert } from "../../../base/codec/assert.ts";
import { Shares } from "../../../base/shares.ts";
import { FULL_WEIGHT, LIGHT_WEIGHT, weightOfSize } from "../../state/weight.ts";

/** A lane takes writes until it holds this much weight. The last one may overshoot, so a lane never blocks for good. */
const LANE_WEIGHT = FULL_WEIGHT / 2;
/** A party that holds less than `MODEST_WEIGHT` of a lane may go on until the lane holds `MAX_LANE_WEIGHT`. */
const MODEST_WEIGHT = LANE_WEIGHT / 4;
const MAX_LANE_WEIGHT = 4 * FULL_WEIGHT;

export interface PacedWrite {
  readonly command: Uint8Array;
  /** The latest estimate; see `weightOf`. */
  weight: number;
  /** See `partyOf`. It matters only if the write has a weight. */
  party: string;
}

/** The weight of the writes in a lane: of all of them, and by party. */
interface Lane {
  weight: number;
  readonly parties: Shares;
}

const emptyLane = (): Lane => ({ weight: 0, parties: new Shares() });

const bytesInWindow = ({ command: { length } }: PacedWrite): number => (weightOfSize(length) === 0 ? length : 0);

/** Tells the identities behind commands apart. All clients without one are the same party. */
export function partyOf(command: Uint8Array, senderBytes: number): string {
  return senderBytes === 0 ? "" : command.subarray(0, senderBytes).join();
}

/**
 * Limits the weight of the writes that are proposed or forwarded, and not applied (rule 26, bounded work). The budget
 * of the state machine bounds one command. This bounds how many expensive ones the next write can find ahead of it.
 *
 * Ordinary, light and heavy writes have a lane each, so no kind can starve another. A party that keeps a lane full does
 * not shut out the others. Writes that are too small to have a weight for their size share a window of bytes.
 */
export class WritePacer {
  readonly #lanes = { ordinary: emptyLane(), light: emptyLane(), heavy: emptyLane() };
  #freeBytes: number;

  constructor(windowBytes: number) {
    this.#freeBytes = windowBytes;
  }

  /** Whether this write must wait for room in the window. The last write that gets in may overshoot. */
  isWindowFullFor(write: PacedWrite): boolean {
    return this.#freeBytes <= 0 && bytesInWindow(write) > 0;
  }

  /** Whether the lane of this write has room for it. */
  hasRoomFor({ weight, party }: PacedWrite): boolean {
    const lane = this.#laneOf(weight);
    const isModest = lane.parties.of(party) < MODEST_WEIGHT;
    return lane.weight < (isModest ? MAX_LANE_WEIGHT : LANE_WEIGHT);
  }

  add(write: PacedWrite): void {
    this.#freeBytes -= bytesInWindow(write);
    if (write.weight > 0) this.#count(write, write.weight);
  }

  remove(write: PacedWrite): void {
    this.#freeBytes += bytesInWindow(write);
    if (write.weight > 0) this.#count(write, -write.weight);
  }

  #count({ weight, party }: PacedWrite, change: number): void {
    const lane = this.#laneOf(weight);
    lane.weight += change;
    assert(lane.weight >= 0, "a write leaves its lane with the weight that it brought");
    lane.parties.add(party, change);
  }

  #laneOf(weight: number): Lane {
    if (weight < LIGHT_WEIGHT) return this.#lanes.ordinary;
    return weight === LIGHT_WEIGHT ? this.#lanes.light : this.#lanes.heavy;
  }
}
