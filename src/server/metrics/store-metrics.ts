import type { Counter } from "prom-client";
import { COMMANDS } from "../../store/command-table.ts";
import type { StoreMember } from "../../store/member/store-member.ts";
import type { Result } from "../../store/results.ts";
import { counter } from "./constructors.ts";
import { NO_ENTRIES } from "../../store/all-tables.ts";
import type { MemberMetrics } from "./metrics.ts";
import type { Status } from "../../engine/cluster/types.ts";
import { fieldRows, sampled } from "./sampled.ts";

/** The name and the help text of each gauge, by its field in `StoreSample`. */
const GAUGES = {
  revision: ["synod_revision", "The revision of the member's key-value store."],
  watches: ["synod_watches", "The number of open watches."],
  watchLag: ["synod_watch_lag_revisions", "The number of revisions that the slowest watch is behind."],
  watchLagSeconds: [
    "synod_watch_lag_seconds",
    "The age of the oldest change that a watch has not been sent yet. Above ten minutes, the value can be too low.",
  ],
  compactRevision: ["synod_compact_revision", "The oldest revision that can still be read."],
  currentBytes: ["synod_current_values_bytes", "The memory that the keys and their current values take."],
  historyBytes: ["synod_history_bytes", "The memory that older values and deletions take, until history is compacted."],
  keys: ["synod_keys", "The number of keys."],
  sessions: ["synod_sessions", "The number of open client sessions."],
  leases: ["synod_leases", "The number of leases that have not ended."],
  leasedKeys: ["synod_leased_keys", "The number of keys that belong to a lease."],
  idempotencyKeys: ["synod_idempotency_keys", "The number of idempotency keys with a recorded result."],
  unarchivedSeconds: [
    "synod_unarchived_age_seconds",
    "The age of the oldest write that an archive lacks; 0 if there is none.",
  ],
  archiverExpected: ["synod_archiver_expected", "1 from an archiver's first report until `synod backup forget`."],
  archiveContested: [
    "synod_archive_contested",
    "1 while another timeline keeps a restore from giving this cluster's state. `synod backup choose` fixes that.",
  ],
} as const;

export type StoreSample = Readonly<Record<keyof typeof GAUGES, number>>;

/** The `kind` label of an applied command, by the type of its result. */
const COMMAND_KINDS: readonly (readonly [result: Result["type"], kind: string])[] = [
  ...Object.values(COMMANDS).flatMap(({ result, metric }) => (metric === null ? [] : [[result, metric] as const])),
  ["refused", "refused"],
  ["denied", "denied"],
];

export function sampleStore(member: StoreMember | null, { archive, archives = [] }: Partial<Status> = {}): StoreSample {
  return {
    unarchivedSeconds: Math.max(...[archive, ...archives].map((each) => each?.unarchivedMs ?? 0)) / 1_000,
    archiverExpected: archive?.expected === true ? 1 : 0,
    archiveContested: archives.some(({ choose }) => choose !== null) ? 1 : 0,
    revision: member?.state.revision ?? 0,
    watches: member?.watches.size ?? 0,
    watchLag: member?.watches.lag ?? 0,
    watchLagSeconds: (member?.watches.lagMs ?? 0) / 1_000,
    compactRevision: member?.state.compactRevision ?? 0,
    currentBytes: member?.state.bytes.current ?? 0,
    historyBytes: member?.state.bytes.history ?? 0,
    ...(member?.state.counts ?? NO_ENTRIES),
  };
}

/** Adds the metrics about keys, leases and watches to those of a member. */
export class StoreMetrics {
  readonly #commands: Partial<Record<Result["type"], Counter.Internal>> = {};
  readonly #watchesEnded: Counter<"code">;
  readonly #earlyCompactions: Counter;

  /** `sample` is called once for each scrape. */
  constructor(member: MemberMetrics, sample: () => StoreSample) {
    const { registry } = member;
    const setGauges = sampled(registry, fieldRows(GAUGES));
    member.beforeScrape = () => setGauges(sample());
    this.#watchesEnded = counter(
      registry,
      "synod_watches_ended_total",
      "Watches that the member ended, by error code.",
      "code",
    );
    this.#earlyCompactions = counter(
      registry,
      "synod_history_cuts_total",
      "Compactions that the member proposed for lack of memory or disk space, before the retention of that history had ended.",
    );
    const commands = counter(
      registry,
      "synod_commands_total",
      "Commands the member proposed that were applied, by kind.",
      "kind",
    );
    for (const [result, kind] of COMMAND_KINDS) {
      commands.inc({ kind }, 0);
      this.#commands[result] = commands.labels(kind);
    }
  }

  /** Commands that this member proposed were applied, with these results. */
  commandsApplied(results: readonly Pick<Result, "type">[]): void {
    for (const { type } of results) this.#commands[type]?.inc();
  }

  compactedEarly(): void {
    this.#earlyCompactions.inc();
  }

  /** The member, not the reader, ended a watch. */
  watchEnded(code: string): void {
    this.#watchesEnded.inc({ code });
  }
}
