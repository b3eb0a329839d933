import type { Plant } from "./plant.ts";

const JOINER = "engine/bootstrap/joiner.ts";
const GUARD = "engine/member/forks/fork-guard.ts";
const STATE = "store/store-state.ts";
const INHERIT = "this.#tables.leases.inherit(this.logTimeMs, nowMs);";

/** Bootstrap, corruption and repair. These bugs run in the simulation of a lifetime. */
export const LIFETIMES: readonly Plant[] = [
  {
    name: "single-member-does-not-listen",
    rule: "13a",
    mistake: "A member that lists only itself bootstraps a cluster at once.",
    patches: [{ file: JOINER, replace: "listenMs > 0", by: "listenMs < 0" }],
  },
  {
    name: "single-member-ignores-late-calls",
    rule: "13a",
    mistake: "A single-member cluster goes on serving when its former peers get through.",
    patches: [{ file: JOINER, replace: "this.#parts.stopServing(reason);", by: "void reason;" }],
  },
  {
    name: "restore-adds-no-members",
    rule: "17",
    mistake: "A restored member with a list of peers starts like any listed member.",
    patches: [
      {
        file: "engine/bootstrap/member-start.ts",
        replace: "this.#restoreCoordinator ?? this.#joiner",
        by: "this.#joiner ?? this.#restoreCoordinator",
      },
    ],
  },
  {
    name: "restore-invents-a-change",
    rule: "16",
    mistake: "The first snapshot of a new cluster says that its last inherited slot chose the voters.",
    patches: [
      {
        file: "backup/restore/single-member-cluster.ts",
        replace: "leaderChanges: 0,",
        by: "configurationSlot: slot, leaderChanges: 0,",
      },
    ],
  },
  {
    name: "named-cluster-is-not-checked",
    rule: "22",
    mistake: "A member serves a client that names another cluster.",
    patches: [{ file: "api/other-cluster.ts", replace: "named === own", by: "named.length === own.length" }],
  },
  {
    name: "restore-reuses-numbers",
    rule: "22",
    mistake: "A restored cluster continues with the next revision and the next session id of its state.",
    patches: [{ file: "engine/state/new-cluster-numbers.ts", replace: "return byClock;", by: "return last + 1;" }],
  },
  {
    name: "new-cluster-ends-leases",
    rule: "25",
    mistake: "A recovery or a restore ends all leases at once.",
    patches: [
      {
        file: STATE,
        replace: INHERIT,
        by: "for (const { id } of [...this.#tables.leases.all()]) finish(this.#keys.end(id));",
      },
    ],
  },
  {
    name: "inherited-lease-runs-on",
    rule: "25",
    mistake: "A new cluster treats the leases of its state as its own.",
    patches: [{ file: STATE, replace: INHERIT, by: "" }],
  },
  {
    name: "logs-are-not-compared",
    rule: "6",
    mistake: "A link opens although the two members have different logs.",
    patches: [
      {
        file: GUARD,
        replace: "const slot = report.differsAt ??",
        by: "const slot = report.through >= 0 ? null : report.differsAt ??",
      },
      {
        file: GUARD,
        replace: "if (link.report === null || link.differsAt !== null) continue;",
        by: "if (link.report === null || link.differsAt === null) continue;",
      },
    ],
  },
  {
    name: "forked-directory-is-reset",
    rule: "6",
    mistake: "The directory of a fork is deleted like that of any fenced member.",
    patches: [
      {
        file: "engine/membership/reset.ts",
        replace: "if (discardFork) return;",
        by: "if (discardFork || fence !== null) return;",
      },
    ],
  },
  {
    name: "far-behind-is-a-fork",
    rule: "6",
    mistake: "Members compare their newest epochs, although one of them has not come that far.",
    patches: [
      {
        file: "engine/member/apply/log-outline.ts",
        replace: "Math.min(a.through, b.through)",
        by: "Math.max(a.through, b.through)",
      },
    ],
  },
  {
    name: "sync-watermark-is-ignored",
    rule: "14",
    mistake: "A log may end below its sync watermark.",
    patches: [
      {
        file: "engine/storage/recovery/recover-wal.ts",
        replace: "checkWatermark(last, tail, watermark);",
        by: "checkWatermark(last, tail, 0 * watermark);",
      },
    ],
  },
  {
    name: "corruption-fences-a-running-member",
    rule: "14",
    mistake: "A member that finds a corrupt file gives up its vote, although its memory is intact.",
    patches: [
      {
        file: "engine/member/disk/repair.ts",
        replace: "parts.observer.corrupt?.(error);",
        by: 'this.#status.enterFence({ kind: "corrupt", reason: error.message });',
      },
    ],
  },
];
