import type { Backup, Consistency, Query, QueryResult, Status } from "../../api/service.ts";
import type { Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import { Job } from "../../net/scheduler/job.ts";
import { TaskQueue } from "../../net/scheduler/task-queue.ts";
import { throttle } from "../../net/scheduler/throttle.ts";
import type { Retention } from "../../store/member/auto-compaction.ts";
import { StoreMember } from "../../store/member/store-member.ts";
import { type Result, separateResults } from "../../store/results.ts";
import type { VersionedAttributes } from "../../store/attributes-table.ts";
import type { StoreState } from "../../store/store-state.ts";
import type { Transaction } from "../../store/transactions/transaction.ts";
import { answerInSlices } from "./answer-in-slices.ts";
import { takeBackup } from "./take-backup.ts";
import type { MemberObserver, MemberParts } from "../../engine/member/member-parts.ts";
import { sampleStore, StoreMetrics } from "../metrics/store-metrics.ts";
import { MemberService, type ServiceParts } from "./member-service.ts";
import { ArchiveService } from "./archive-service.ts";

const WATCHES_QUEUE = new TaskQueue("watches");
/** The least time between two warnings that history was compacted early, which can happen many times a second. */
const RETENTION_WARNING_MS = 60_000;

/** Adds the store's calls to those that every member serves: keys, leases, watches and backups. */
export class StoreService extends MemberService<StoreMember> {
  /** `write` is just `submit`, because the API's commands are already those of the store's state machine. */
  override readonly write = this.submit;
  readonly #retention: Retention;
  readonly #ownTaskQueue = new TaskQueue("member");
  readonly #metrics = new StoreMetrics(this.memberMetrics, () => sampleStore(this.member, this.#archive?.status()));
  readonly #stopProtecting = throttle.protect(() => this.revision);
  #archive: ArchiveService | null = null;
  #warnedAtMs = -Infinity;

  constructor(parts: ServiceParts, retention: Retention) {
    super(parts);
    this.#retention = retention;
  }

  override createMember(parts: MemberParts<StoreState>): StoreMember {
    const { observer } = parts;
    const applied = (results: readonly Result[]): void => this.#metrics.commandsApplied(separateResults(results));
    const member = new StoreMember(
      { ...parts, observer: { ...observer, applied } },
      {
        retention: this.#retention,
        retentionCut: (revision, lack) => this.#retentionCut(revision, lack, observer),
        deferWatches: (task) => WATCHES_QUEUE.defer(task),
        watchEnded: (code) => this.#metrics.watchEnded(code),
      },
    );
    this.#archive = new ArchiveService(member, parts.bootstrap, this.parts, this.disk, parts.clock);
    return member;
  }

  override archiving(): ArchiveService {
    if (this.#archive === null) throw this.noMember();
    return this.#archive;
  }

  override status(): Status {
    return { ...super.status(), ...this.#archive?.status() };
  }

  #retentionCut(revision: number, lack: string, observer: Pick<MemberObserver, "warning">): void {
    this.#metrics.compactedEarly();
    const nowMs = performance.now();
    if (nowMs - this.#warnedAtMs < RETENTION_WARNING_MS) return;
    this.#warnedAtMs = nowMs;
    observer.warning(
      `${lack} is short, so the history up to revision ${revision} was compacted before its retention ended. Give the members more ${lack} to keep it`,
    );
  }

  override read(
    query: Query,
    consistency: Consistency,
    done: (outcome: QueryResult | SynodError) => void,
    job?: Job,
  ): void {
    const { member } = this;
    if (member === null) return done(this.noMember());
    const answer = (error: SynodError | null): void =>
      error === null ? answerInSlices(job ?? new Job(this.#ownTaskQueue), member, query, done) : done(error);
    // Make a local read linearizable if it asks for a revision that this member has not reached yet.
    this.barrier(consistency, answer, () => "revision" in query && query.revision > this.revision);
  }

  override holdHistory(transaction: Transaction): () => void {
    const { member } = this;
    if (member === null) return () => {};
    return member.holdHistory(Math.max(member.state.compactRevision, oldestRead(transaction, this.revision)));
  }

  override async backup(only?: "keyspace", consistency: Consistency = "linearizable"): Promise<Backup> {
    const member = this.runningMember();
    if (consistency !== "local") await this.ask((done) => member.read(done));
    const { name } = this.parts.storage.identity;
    const hasArchive = member.state.archive.watermarks.length > 0;
    const rules =
      only === "keyspace" ? undefined : await this.archiving().rules.forBackup(hasArchive, this.status().peers);
    const { cluster, origin } = this.record();
    return takeBackup(member, { cluster, origin, member: name, release: this.parts.version, rules });
  }

  override watch(request: WatchRequest, reader: WatchReader): Watch {
    if (this.member === null) throw this.noMember();
    return this.member.watch(request, reader);
  }

  get attributes(): VersionedAttributes {
    return this.member?.state.attributes ?? { version: 0, entries: [] };
  }

  protected override get revision(): number {
    return this.member?.state.revision ?? 0;
  }

  override close(): void {
    this.#stopProtecting();
    super.close();
  }
}

/** The oldest revision that any range read in the transaction names, or `oldest` if that is lower. */
function oldestRead({ success, failure }: Transaction, oldest: number): number {
  for (const step of [...success, ...failure]) {
    if (step.type === "transaction") oldest = oldestRead(step, oldest);
    else if (step.type === "range" && step.revision > 0) oldest = Math.min(oldest, step.revision);
  }
  return oldest;
}
