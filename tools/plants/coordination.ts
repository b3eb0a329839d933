import type { Plant } from "./plant.ts";

/** Rules 23 to 25: fencing tokens, watches and leases. */
export const COORDINATION: readonly Plant[] = [
  {
    name: "guard-always-holds",
    rule: "23",
    mistake: "A condition on the create revision holds for any revision, so a lock that was lost guards nothing.",
    patches: [
      {
        file: "store/transactions/compare.ts",
        replace: "const { target, operand, relation } = compare;",
        by: 'const { target, operand, relation } = compare; if (["fencingToken", "createRevision"].includes(target)) return true;',
      },
    ],
  },
  {
    name: "turn-comes-too-early",
    rule: "23",
    mistake: "A member's queue makes one contender too many a holder.",
    patches: [
      {
        file: "store/member/locks/lock-queue.ts",
        replace: "this.#holders.size < this.#limit",
        by: "this.#holders.size <= this.#limit",
      },
    ],
  },
  {
    name: "lagging-member-denies-a-key",
    rule: "23",
    mistake: "A member that has not applied a contender's join says that its key is gone.",
    patches: [
      { file: "store/member/locks/lock-queue.ts", replace: "if (token > this.#knownThrough) return null;", by: "" },
    ],
  },
  {
    name: "next-holder-is-not-woken",
    rule: "23",
    mistake: "A member makes the next contender a holder, and does not answer its request.",
    patches: [{ file: "store/member/locks/lock-queue.ts", replace: "this.#answer(next.key);", by: "" }],
  },
  {
    name: "ended-queue-keeps-its-waiters",
    rule: "23",
    mistake: "A member drops a queue whose watch has ended, and does not send its waiters elsewhere.",
    patches: [
      { file: "store/member/locks/lock-queue.ts", replace: "reader.ended(error);", by: "void [reader, error];" },
    ],
  },
  {
    name: "slow-reader-misses-changes",
    rule: "24",
    mistake: "A watch whose reader was slow continues after the changes that the reader could not take.",
    patches: [
      {
        file: "store/member/watches/scan.ts",
        replace: "else this.remove(watcher);",
        by: "else {\n          this.remove(watcher);\n          watcher.position = batch.next;\n        }",
      },
    ],
  },
  {
    name: "watch-does-not-wait",
    rule: "24",
    mistake: "A watch that resumes on a member that is behind gets changes again that its reader has seen.",
    patches: [
      {
        file: "store/member/watches/scan.ts",
        replace: "if (waiting !== undefined && !isBefore(this.position, waiting.position)) {",
        by: "if (waiting !== undefined && waiting.position.revision > 0) {",
      },
    ],
  },
  {
    name: "cut-off-member-serves-watches",
    rule: "24",
    mistake: "A member that has not heard from a leader for long keeps its watches, and looks like one that is quiet.",
    patches: [
      {
        file: "store/member/watches/member-watches.ts",
        replace: 'else if (awakeMs - this.#contactMs > electionMs) return new SynodError("SYNOD_ERR_NO_LEADER");',
        by: "",
      },
    ],
    test: "store/member/watches/member-watches.test.ts",
  },
  {
    name: "lease-is-judged-by-old-time",
    rule: "25",
    mistake: "An entry that renews a lease does not set log time first, so the lease counts from an earlier time.",
    patches: [
      {
        file: "store/command-table.ts",
        replace:
          "return code === COMMANDS.grantLease.code || code === COMMANDS.renewLease.code || code === COMMANDS.transaction.code;",
        by: "return code === undefined;",
      },
    ],
  },
  {
    name: "ttl-counts-from-old-time",
    rule: "25",
    mistake: "An entry with a transaction does not set log time first, so a lock or a key with a TTL ends early.",
    patches: [{ file: "store/command-table.ts", replace: "|| code === COMMANDS.transaction.code;", by: ";" }],
  },
  {
    name: "implicit-lease-outlives-its-key",
    rule: "25",
    mistake: "The lease of a put with a TTL stays when its key is deleted or overwritten.",
    patches: [{ file: "store/keyspace.ts", replace: "this.#detached.push(lease);", by: "return;" }],
  },
  {
    name: "late-duplicate-takes-the-lock",
    rule: "22",
    mistake: "Sessions do not remember transactions, so a duplicate takes a lock again after its release.",
    patches: [
      {
        file: "store/store-state.ts",
        replace: "if (retry === RETRY_SESSION) this.remember",
        by: 'if (retry === RETRY_SESSION && result.type !== "transaction") this.remember',
      },
    ],
  },
  {
    name: "log-time-needs-writes",
    rule: "25",
    mistake: "Log time moves only with writes, so without any the lease of a dead client never ends.",
    patches: [
      {
        file: "engine/member/writes/write-router.ts",
        replace: "if (this.#batches.has(this.#timeBatch)) return;",
        by: "if (this.#batches.has(this.#timeBatch) || this.#admission.sizes.held === 0) return;",
      },
    ],
  },
  {
    name: "outage-ends-leases",
    rule: "25",
    mistake: "A leader that is elected again counts the time since it last led, in which nobody could renew a lease.",
    patches: [
      {
        file: "engine/member/time/log-clock.ts",
        replace: "this.#offsetMs = applied.logTimeMs - this.#time.awakeMs;",
        by: "if (this.#offsetMs === 0) this.#offsetMs = applied.logTimeMs - this.#time.awakeMs;",
      },
    ],
  },
  {
    name: "time-of-a-deposed-leader-counts",
    rule: "25",
    mistake: "An entry that a deposed leader left behind sets log time after entries of its successor.",
    patches: [{ file: "engine/state/replicated-state.ts", replace: "if (order < 0) return TIME_ADVANCED;", by: "" }],
    test: "store/leases/leases.test.ts",
  },
  {
    name: "lost-lease-refuses-other-renewals",
    rule: "25",
    mistake: "Renewals that share a command are all refused if one of their leases has ended.",
    patches: [
      {
        file: "store/store-state.ts",
        replace: "leasesOf(command).map((id) => this.#renewLease(id))",
        by: 'leasesOf(command).map((id, _, ids) => ids.every((each) => this.#tables.leases.has(each)) ? this.#renewLease(id) : refused("SYNOD_ERR_NO_SUCH_LEASE"))',
      },
    ],
  },
  {
    name: "renewals-swap-their-answers",
    rule: "25",
    mistake: "Renewals that share a command get each other's answers.",
    patches: [
      {
        file: "store/leases/joined-renewals.ts",
        replace: "writes: [...others, ...renewals]",
        by: "writes: [...others, ...renewals.toReversed()]",
      },
    ],
  },
  {
    name: "restart-stops-log-time",
    rule: "25",
    mistake:
      "A leader that has just restarted counts from its old state, and log time stands still until it has caught up.",
    test: "engine/member/time/log-clock.test.ts",
    patches: [
      {
        file: "engine/member/time/log-clock.ts",
        replace: "if (aheadMs < 0) this.#offsetMs -= aheadMs;",
        by: "",
      },
    ],
  },
  {
    name: "state-is-raised-too-early",
    rule: "25a",
    mistake: "The leader raises the state version although members that it has no link to may not understand it.",
    patches: [
      {
        file: "engine/member/admin/version-upgrade.ts",
        replace: "this.#context.others.map(({ id }) => this.#context.peers.versionOf(id) ?? 0);",
        by: "this.#context.others.map(({ id }) => this.#context.peers.versionOf(id) ?? this.#context.newestVersion);",
      },
    ],
    test: "engine/member/admin/version-upgrade.test.ts",
  },
  {
    name: "snapshot-swallows-proposals",
    rule: "25",
    mistake: "A snapshot replaces chosen entries that wait to be applied, and nobody tells their proposers.",
    patches: [{ file: "engine/member/apply/applier.ts", replace: "return covered;", by: "return [];" }],
    test: "engine/member/snapshots/replaced-state.test.ts",
  },
];
