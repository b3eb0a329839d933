import { FULL_WEIGHT, LIGHT_WEIGHT } from "../../state/transactions/weight.ts";

/** A lane takes writes until it holds this much weight. The last one may overshoot, so a lane never blocks for good. */
const LANE_WEIGHT = FULL_WEIGHT / 2;

/**
 * Limits the weight of the writes that a leader has proposed but not applied yet (rule 26, bounded work). The budget of
 * the state machine bounds one command. This bounds how many expensive ones the next write can find ahead of it.
 *
 * Light and heavy writes have a lane each, so neither kind can starve the other.
 */
export class WritePacer {
  #light = 0;
  #heavy = 0;

  /** Whether a write of this weight may be proposed now. */
  hasRoomFor(weight: number): boolean {
    return (weight <= LIGHT_WEIGHT ? this.#light : this.#heavy) < LANE_WEIGHT;
  }

  add(weight: number): void {
    if (weight <= LIGHT_WEIGHT) this.#light += weight;
    else this.#heavy += weight;
  }

  remove(weight: number): void {
    if (weight <= LIGHT_WEIGHT) this.#light -= weight;
    else this.#heavy -= weight;
  }
}
