import type { Patch } from "./plant.ts";

/** Relative to `src`. This file must not import it: the bug has to be planted before any module of `src` is loaded. */
const COMMAND = "../tools/plants/led-command.ts";

/**
 * Adds the command to a member. The leader issues it regularly, and every member judges it when it applies it. So does
 * the checker, which executes the log again. In a slow cluster the leader pauses at times. Otherwise the members would
 * never be at the same slot, which the end of a run waits for.
 */
export const LED_COMMAND: readonly Patch[] = [
  {
    file: "engine/member/writes/write-router.ts",
    replace: "export class WriteRouter {",
    by: `import { ledCommand } from "../../../${COMMAND}";\nexport class WriteRouter {`,
  },
  {
    file: "engine/member/writes/write-router.ts",
    replace: "expire(): void {",
    by: `expire(): void {
      const { core, clock } = this.#context;
      if (core.leads && (core.timeouts.slowestVoteMs < 50 || clock.nowMs() % 10_000 < 3_000))
        this.#admission.enqueue(ledCommand(core.ballot), () => {}, null);`,
  },
  {
    file: "engine/member/apply/applier.ts",
    replace: "export class Applier {",
    by: `import { isOutdated, OUTDATED, tookEffect } from "../../../${COMMAND}";\nexport class Applier {`,
  },
  {
    file: "engine/member/apply/applier.ts",
    replace: "      const result = this.#applyCommand(slot, command, untilMs);\n",
    by: `      const outdated = isOutdated(command, this.#handle.leaderBallot);
      if (!outdated) tookEffect(command, this.#handle.leaderBallot);
      const result = outdated ? OUTDATED : this.#applyCommand(slot, command, untilMs);
`,
  },
  {
    file: "simulation/simulator/coordination/check-journal.ts",
    replace: "class Replay {",
    by: `import { JudgedLog } from "../../../${COMMAND}";\nclass Replay {\n  readonly #judged = new JudgedLog();`,
  },
  {
    file: "simulation/simulator/coordination/check-journal.ts",
    replace: "for (const command of value.commands) {",
    by: "for (const command of this.#judged.effective(value.commands)) {",
  },
  {
    file: "simulation/simulator/coordination/check-journal.ts",
    replace: '    if (value?.kind !== "commands") return;',
    by: '    if (value?.kind === "barrier") this.#judged.leads(value.ballot);\n    if (value?.kind !== "commands") return;',
  },
];
