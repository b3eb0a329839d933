import { FULL_WEIGHT, LIGHT_WEIGHT } from "../../state/transactions/weight.ts";

/** A lane takes writes until it holds this much weight. The last one may overshoot, so a lane never blocks for good. */
const LANE_WEIGHT = FULL_WEIGHT / 2;

/**
 * Limits the weight of the writes that a leader has proposed but not applied yet (rule 26, bounded work). The budget of
 * the state machine bounds one command. This bounds how many expensive ones the next write can find ahead of it.
 *
 * Ordinary transactions, light scans and heavy writes have a lane each, so no kind can starve another.
 */
export class WritePacer {
  readonly #lanes = { ordinary: 0, light: 0, heavy: 0 };

  /** Whether a write of this weight may be proposed now. */
  hasRoomFor(weight: number): boolean {
    return this.#lanes[laneOf(weight)] < LANE_WEIGHT;
  }

  add(weight: number): void {
    if (weight > 0) this.#lanes[laneOf(weight)] += weight;
  }

  remove(weight: number): void {
    if (weight > 0) this.#lanes[laneOf(weight)] -= weight;
  }
}

function laneOf(weight: number): "ordinary" | "light" | "heavy" {
  if (weight < LIGHT_WEIGHT) return "ordinary";
  return weight === LIGHT_WEIGHT ? "light" : "heavy";
}
