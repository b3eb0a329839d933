import type { Patch } from "./plant.ts";

// Some checks of the simulator repeat a rule word for word, so a bug that breaks only this rule would trip them at
// once. Such a bug includes a patch from here that disables the check. Then it has to be found by the harm that it
// does.

/**
 * Disables the check that a leader has the promises of the voters that govern a slot, and adopts their value (rule 2,
 * exact ballot; rule 3, adopt per slot; rule 16, configuration in the log).
 */
export const NO_PROMISE_CHECK: Patch = {
  file: "simulation/scenario/checker.ts",
  replace: "this.#checkPhaseOne(member, record);",
  by: "if (member < 0) this.#checkPhaseOne(member, record);",
};

/**
 * Disables the check that the ballots and rounds in a member's messages are on its disk (rule 5, durable first; rule
 * 5a, one boot, one ballot).
 */
export const NO_DURABLE_BALLOT_CHECK: Patch = {
  file: "simulation/scenario/checker.ts",
  replace: "    if (compareBallots(disk.promised, promised) >= 0 && disk.ownRound >= ownRound) return;",
  by: "    if (member >= 0) return;",
};

/** Disables the check that the contents of a promise are on the sender's disk (rule 5, durable first). */
export const NO_REPORT_CHECK: Patch = {
  file: "simulation/scenario/checker.ts",
  replace: "      if (chosen || this.#decisions.holds(member, slot, at)) continue;",
  by: "      if (chosen || slot >= 0) continue;",
};

/**
 * Disables the check that acknowledged slots are on the sender's disk (rule 3a, when chosen; rule 5, durable first).
 */
export const NO_VOTE_CHECK: Patch = {
  file: "simulation/scenario/checker.ts",
  replace: "if (this.#decisions.holds(member, slot, ballot)) continue;",
  by: "if (slot >= 0) continue;",
};

/**
 * Disables the check that a leader proposes nothing above its own configuration before that is decided (rule 16,
 * configuration in the log).
 */
export const NO_CONFIGURATION_CHECK: Patch = {
  file: "simulation/scenario/checker.ts",
  replace: "    if (slot > last && last > this.decidedThrough) {",
  by: "    if (slot < 0) {",
};
