import type { Plant } from "./plant.ts";

const FILE = "engine/member/health/member-health.ts";

/** Rules 9a and 11a: a member that cannot serve must not look as if it could. */
export const HEALTH: readonly Plant[] = [
  {
    name: "hung-follower-is-ready",
    rule: "9a",
    mistake: "A member does not notice that its own disk hangs.",
    patches: [{ file: FILE, replace: "this.#setDiskStalled(true);", by: "void 0;" }],
  },
  {
    name: "hung-voter-counts-as-live",
    rule: "9a",
    mistake: "The check of a membership change counts every voter that answers heartbeats.",
    patches: [{ file: "paxos/reconfiguration.ts", replace: "!sick.has(voter)", by: "sick.size >= 0" }],
  },
  {
    name: "leader-that-cannot-commit-is-ready",
    rule: "9a",
    mistake: "Contact with a quorum is enough for a leader and its followers to be ready.",
    patches: [
      {
        file: FILE,
        replace: "if (!this.#leaderCommits(status))",
        by: "if (!this.#leaderCommits(status) && status.chosenWaitMs < 0)",
      },
    ],
  },
  {
    name: "lag-is-counted-in-slots",
    rule: "9a",
    mistake: "A follower is ready unless it is 1,000 slots behind, however large the slots are.",
    patches: [
      {
        file: FILE,
        replace: "return this.#lag.ms(this.#context.awake.awakeMs) >= this.#patienceMs || this.lags;",
        by: "return this.#context.core.knownChosenThrough - this.#context.applier.slot > 1_000;",
      },
    ],
  },
  {
    name: "read-before-the-replay",
    rule: "11a",
    mistake: "A member that has just started serves before it has replayed its WAL.",
    patches: [
      {
        file: "engine/member/apply/replay.ts",
        replace: "while (applier.slot < chosenThrough) {",
        by: "while (applier.slot < 0) {",
      },
    ],
  },
];
