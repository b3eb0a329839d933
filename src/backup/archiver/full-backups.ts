import { SynodError } from "../../base/errors/synod-error.ts";
import { count } from "../../base/text/printable.ts";
import { SILENT } from "../../base/text/progress.ts";
import { backOffMs } from "../../base/time/back-off.ts";
import { saveChecked } from "../restore/checked-backup.ts";
import type { CheckedBackup } from "../restore/verify-backup.ts";
import type { BackupStore } from "../files/backup-store.ts";
import { backupPiece, type Piece } from "../archive/piece.ts";
import { digestOfRules } from "../../api/backup-format.ts";
import { runJob } from "./jobs.ts";
import type { Members } from "./members.ts";
import type { OpenChain } from "./open-chain.ts";
import { makeScratch, removeScratch } from "./scratch.ts";

/** A restore replays no more than this, unless the state itself is large. */
const MAX_LOG = { bytes: 1024 * 1024 * 1024, backups: 2, segments: 10_000, ms: 24 * 3_600_000 };
/** An archive that is too slow has one gap after another. The pause between their full backups doubles. */
const SPACING = { firstMs: 1_000, mostMs: 5 * 60_000 };
/** Failed attempts pause for up to 30 s. Large ones pause longer, so that they take 2 MB a second from a member. */
const RETRY = { firstMs: 1_000, mostMs: 30_000 };
const RETRY_BYTES_PER_MS = 2_000;
/** How often to look for the newest pieces, and for all of them. A bucket charges for each request. */
const PROBE_MS = 10_000;
const LIST_MS = 3_600_000;

export interface ArchiveOptions {
  /** A folder or an s3:// URL, and its store. */
  readonly archive: string;
  readonly store: BackupStore;
  readonly members: Members;
  readonly retentionMs: number;
  readonly scratch?: string | undefined;
  readonly say: (line: string) => void;
}

/** Why the chain needs a full backup now, or null. */
export function backupReason(
  { backup, log, rules, end }: Pick<OpenChain, "backup" | "log" | "rules" | "end">,
  { retentionMs, backupBytes, nowMs }: Readonly<Record<"retentionMs" | "backupBytes" | "nowMs", number>>,
): string | null {
  if (backup === null) return "the log needs one to begin from";
  if (backup.rules !== rules) return "the access rules have changed";
  if (log.bytes >= Math.max(MAX_LOG.bytes, MAX_LOG.backups * backupBytes) || log.segments >= MAX_LOG.segments)
    return "the log has grown";
  const isOld = Math.abs(nowMs - backup.atMs) >= Math.min(MAX_LOG.ms, retentionMs / 2);
  return isOld && end.revision > backup.revision ? "the last one is old" : null;
}

/** Sees to it that a recent full backup leads to the end of the archive. */
export class FullBackups {
  /** The back-off after a failed step. */
  readonly retry = { ...RETRY };
  readonly #options: ArchiveOptions;
  readonly #signal: AbortSignal;
  #backupBytes = 0;
  #inARow = 0;
  #notBeforeMs = 0;
  #probedMs = performance.now();
  #listedMs = performance.now();

  constructor(options: ArchiveOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  async step(chain: OpenChain): Promise<void> {
    const { retentionMs, say } = this.#options;
    if (performance.now() - this.#probedMs >= PROBE_MS) await this.#inspect(chain);
    const reason = backupReason(chain, { retentionMs, backupBytes: this.#backupBytes, nowMs: Date.now() });
    if (reason === null || performance.now() < this.#notBeforeMs) return;
    say(`Taking a full backup, because ${reason}.`);
    const isRoutine = chain.backup?.rules === chain.rules;
    await this.take(chain);
    this.#inARow = isRoutine || performance.now() - this.#notBeforeMs > SPACING.mostMs ? 1 : this.#inARow + 1;
    this.#notBeforeMs = performance.now() + backOffMs(SPACING, this.#inARow, 0);
  }

  /** Somebody may empty the archive, and an upload would not notice. */
  async #inspect(chain: OpenChain): Promise<void> {
    const { archive, store, say } = this.#options;
    const { backup, lastSegment, stored } = chain;
    if (backup === null) return;
    const found = await Promise.all([backup.name, lastSegment].map((name) => name === null || store.has(name)));
    if (found.includes(false) || performance.now() - this.#listedMs >= LIST_MS) {
      chain.compare(await runJob(this.#signal, "findEnd", archive, chain.cluster), Math.max(stored.slot, backup.slot));
      this.#listedMs = performance.now();
      if (chain.backup === null) say("The archive has lost pieces, so its end cannot be restored.");
    }
    this.#probedMs = performance.now();
  }

  async take(chain: OpenChain): Promise<void> {
    const { store, say } = this.#options;
    const about = { branch: chain.branch, archivedSlot: chain.archivedSlot, atMs: 0 };
    const pieceOf = (checked: CheckedBackup): Piece => backupPiece(checked, about);
    const scratch = await makeScratch(this.#options.scratch);
    const saved = await saveChecked(
      {
        parts: this.#download(() => (about.atMs ||= Date.now())),
        store,
        scratch,
        check: (file, folder) => this.#check(chain, file, folder),
        nameFor: (checked) => pieceOf(checked).name,
      },
      SILENT.progress,
    ).finally(() => removeScratch(scratch));
    chain.backup = { ...pieceOf(saved), rules: digestOfRules(saved.facts.rules) };
    chain.log = { bytes: 0, segments: 0 };
    say(`Saved and checked a full backup with ${count(saved.facts.keys, "key")} at revision ${saved.facts.revision}.`);
  }

  async *#download(received: () => void): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const part of this.#options.members.backup(this.#signal)) {
      received();
      bytes += part.length;
      this.retry.mostMs = Math.max(RETRY.mostMs, bytes / RETRY_BYTES_PER_MS);
      yield part;
    }
    this.#backupBytes = bytes;
  }

  /** The backup must not enter the chain if the cluster was replaced, or went back in time, just before it. */
  async #check(chain: OpenChain, file: string, scratch: string): Promise<CheckedBackup> {
    const checked = await runJob(this.#signal, "check", file, scratch);
    const { cluster, outcome } = await this.#options.members.read(chain);
    if (checked.facts.cluster === chain.cluster && cluster === chain.cluster && outcome !== "forked") return checked;
    throw new SynodError("SYNOD_ERR_OTHER_CLUSTER", "The cluster changed during a full backup, which was discarded.");
  }
}
