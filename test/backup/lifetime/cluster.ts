import { backupBytes } from "../../../src/api/backup-format.ts";
import { BackupReader, type ReadBackup } from "../../../src/backup/files/backup-reader.ts";
import { backedUp } from "../../../src/controller/plan/backups.ts";
import type { Verdict } from "../../../src/controller/plan/step.ts";
import { ARCHIVE_NAME } from "../../../src/controller/resource/names.ts";
import { RecentPositions } from "../../../src/engine/member/apply/recent-positions.ts";
import { timestampCommand } from "../../../src/engine/state/commands.ts";
import type { Origin } from "../../../src/engine/storage/directory/origin.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { encodeValue } from "../../../src/paxos/value.ts";
import { ArchiveService } from "../../../src/server/service/archive-service.ts";
import { keyToText } from "../../../src/store/key.ts";
import type { Position } from "../../../src/store/position.ts";
import type { StoreState } from "../../../src/store/store-state.ts";
import { listKeys } from "../../store/helpers.ts";
import { factsOf } from "../files/facts.ts";

/** A state that a cluster has had. The parents lead through restores, back to a bootstrap. */
export interface Moment extends Position {
  readonly cluster: string;
  readonly parent: Moment | undefined;
  readonly commands: readonly Uint8Array[];
  readonly keys: string;
  readonly trueMs: number;
  readonly timestampMs: number;
}

/** The true past of all clusters. */
export class Truth {
  nowMs = Date.UTC(2026, 0, 1);
  readonly moments: Moment[] = [];
  /** By cluster: the archived ends that were shown to the person who began it. */
  readonly shown = new Map<string, readonly Moment[]>();

  find({ cluster, slot, checksum }: Position & { readonly cluster: string }): Moment {
    const found = this.moments.findLast((at) => at.slot === slot && at.checksum === checksum && at.cluster === cluster);
    if (found === undefined) throw new Error(`Cluster ${cluster} never had this state at slot ${slot}.`);
    return found;
  }
}

/** The moment and all before it, from the newest on. */
export function pastOf(moment: Moment | undefined): Moment[] {
  const past = [];
  for (let at = moment; at !== undefined; at = at.parent) past.push(at);
  return past;
}

export function keysOf(state: StoreState): string {
  return listKeys(state)
    .items.map(({ key, value }) => `${keyToText(key)}=${keyToText(value)}`)
    .join();
}

export function parseBackup(bytes: Uint8Array): ReadBackup {
  const reader = new BackupReader();
  reader.push(bytes);
  return reader.finish();
}

/** The real state machine and the real `ArchiveService`, on a log that chooses each entry at once. */
export class ModelCluster {
  readonly record: { readonly cluster: string; readonly origin: Origin };
  readonly state: StoreState;
  readonly service: ArchiveService;
  readonly status = { refusal: null };
  readonly writes = { submit: this.write.bind(this) };
  readonly applier: { positions: RecentPositions };
  now: Moment;
  /** The error of the leader's clock. */
  skewMs = 0;
  readonly #truth: Truth;
  readonly #firstState: Uint8Array;

  constructor(truth: Truth, record: ModelCluster["record"], state: StoreState, parent?: Moment) {
    this.#truth = truth;
    this.record = record;
    this.state = state;
    this.applier = { positions: new RecentPositions(state.slot, state) };
    this.now = parent?.cluster === record.cluster ? parent : this.#note(parent, []);
    this.#firstState = this.backup();
    const parts = { accessRules() {}, storage: { stats: () => ({ snapshotBytes: 0 }) } };
    this.service = new ArchiveService(this as never, record as never, parts as never, {} as never, this);
  }

  /** The moments of this cluster, from the first on. */
  get log(): Moment[] {
    return pastOf(this.now)
      .filter(({ cluster }) => cluster === this.record.cluster)
      .reverse();
  }

  /** The same cluster on volumes that lack the last entries. */
  copy(lost: number): ModelCluster {
    const [first, ...rest] = this.log;
    const copy = new ModelCluster(this.#truth, this.record, parseBackup(this.#firstState).state, first);
    for (const moment of rest.slice(0, Math.max(0, rest.length - lost))) copy.#apply((copy.now = moment).commands);
    return copy;
  }

  forgetLog(): void {
    this.applier.positions = new RecentPositions(this.state.slot, this.state);
  }

  backup(): Uint8Array {
    const { cluster, origin } = this.record;
    const snapshot = this.state.snapshot();
    const parts = backupBytes({ ...factsOf(this.state), cluster, origin }, snapshot.chunks());
    const bytes = Buffer.concat(Array.from(parts, (part) => Buffer.from(part)));
    snapshot.release();
    return bytes;
  }

  /** The controller's condition, if `spec.backup` names this archive and its archiver runs. */
  backedUp(archive: string): Verdict {
    const own = this.service.status().archives?.find(({ name }) => name === archive);
    const member = { cluster: "own", archives: own && [{ ...own, name: ARCHIVE_NAME }] };
    const objects = { get: () => ({ status: { readyReplicas: 1 } }) };
    const observed = { cluster: { spec: { backup: {} }, metadata: { namespace: "default" } }, objects };
    return backedUp({ name: "synod", clusterId: "own", members: new Map([[0, member]]), observed } as never) as Verdict;
  }

  #apply(commands: readonly Uint8Array[]): void {
    this.state.applySlot(this.state.slot + 1, commands);
    this.applier.positions.add(this.state);
  }

  #note(parent: Moment | undefined, commands: readonly Uint8Array[]): Moment {
    const { slot, revision, checksum } = this.state;
    const position = { cluster: this.record.cluster, slot, revision, checksum };
    const times = { trueMs: this.#truth.nowMs, timestampMs: this.wallMs() };
    const moment = { ...position, ...times, parent, commands, keys: keysOf(this.state) };
    this.#truth.moments.push(moment);
    return moment;
  }

  // The rest is what `ArchiveService` needs of a member.

  write(command: Uint8Array, done?: () => void): void {
    this.#truth.nowMs += 2;
    const commands = [timestampCommand(this.wallMs()), command];
    this.#apply(commands);
    this.now = this.#note(this.now, commands);
    done?.();
  }

  async readLog(first: number, last: number): Promise<Uint8Array[]> {
    return this.log
      .filter(({ slot }) => first <= slot && slot <= last)
      .map(({ commands }) => encodeValue({ kind: "commands", origin: ZERO_BALLOT, commands }));
  }

  get appliedSlot(): number {
    return this.state.slot;
  }

  wallMs(): number {
    return this.#truth.nowMs + this.skewMs;
  }

  read(done: () => void): void {
    done();
  }

  listen(): void {}
  keepLogAbove(): void {}
}
