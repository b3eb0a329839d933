import type { ReadBackup } from "../files/backup-reader.ts";
import { drawClusterId } from "../../engine/cluster/cluster-id.ts";
import { retry } from "../../engine/calls/http-retry.ts";
import { assert } from "../../base/codec/assert.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { encodeCommand } from "../../store/commands.ts";
import { StoreMember } from "../../store/member/store-member.ts";
import type { Result } from "../../store/results.ts";
import { STORE, type StoreState } from "../../store/store-state.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import type { MemberObserver } from "../../engine/member/member-parts.ts";
import type { PeerLinks } from "../../engine/member/peers/linked-peers.ts";
import { restoreBackup } from "./restore-backup.ts";
import { openIdle } from "./single-member-cluster.ts";
import { systemClock } from "../../base/system/system-clock.ts";
import { drawNonceSeed } from "../../server/process/nonce-seed.ts";
import { bootMember, DiskRelay } from "../../engine/member/boot.ts";

const NAME = "scratch";
/** Small WAL segments for the scratch member that verifies a backup, because it writes only a few entries. */
const STORAGE = { segmentBytes: 256 * 1024 };
/** How long the member may take to elect itself and commit a write. */
const WRITE_MS = 60_000;

const ignore = (): void => {};
const NO_LINKS: PeerLinks = { send: () => false, flush: ignore, setPeers: ignore };
const NO_OBSERVER: MemberObserver = {
  event: ignore,
  proposalsEnded: ignore,
  committed: ignore,
  turnEnded: ignore,
  dropped: ignore,
  brokeRules: ignore,
  diskSpace: ignore,
  fenced: ignore,
  warning: ignore,
};

export interface VerifyOptions {
  readonly fileSystem: FileSystem;
  /** An empty data directory for the scratch member. The caller deletes it. */
  readonly directory: string;
  /** Reads the backup. The caller must not keep the state: two states may not fit in memory. */
  readonly read: () => Promise<ReadBackup>;
}

export type CheckedBackup = Omit<ReadBackup, "state">;

/**
 * Proves that a backup can be restored. Restores it to a directory, starts a member on that directory, compares the
 * state and commits a write. The member has no port, so nobody else can read the data.
 *
 * Throws `SYNOD_ERR_BAD_BACKUP`, and any error from `read` or the disk.
 */
export async function verifyBackup(options: VerifyOptions): Promise<CheckedBackup> {
  const { expected, ...checked } = await restore(options);
  await withMember(options, async (member) => {
    const found = summarize(member.state);
    if (found !== expected) throw failed(`has ${found}, but should have ${expected}`);
    const result = await retry({ forMs: WRITE_MS }, () => write(member));
    if (result.type !== "sessionOpened") throw failed("refuses a write");
  });
  return checked;
}

async function restore({ fileSystem, directory, read }: VerifyOptions): Promise<CheckedBackup & { expected: string }> {
  const backup = await read();
  await restoreBackup({
    fileSystem,
    backup,
    directory,
    name: NAME,
    address: `${NAME}:1`,
    drawClusterId,
    storage: STORAGE,
  });
  return { facts: backup.facts, digest: backup.digest, expected: summarize(backup.state) };
}

async function withMember(
  { fileSystem, directory }: VerifyOptions,
  use: (member: StoreMember) => Promise<void>,
): Promise<void> {
  const disk = new DiskRelay();
  const storage = await openIdle({ fileSystem, directory, storage: STORAGE }, NAME, disk);
  try {
    const { bootstrap } = storage;
    assert(bootstrap !== null, "a restored directory belongs to a cluster");
    const parts = {
      storage,
      bootstrap,
      machine: STORE,
      relay: disk,
      links: NO_LINKS,
      clock: systemClock,
      nonceSeed: drawNonceSeed(),
      observer: NO_OBSERVER,
    };
    const member = await bootMember<StoreMember>(parts, (all) => new StoreMember(all));
    await use(member).finally(() => member.stop());
  } finally {
    await storage.close();
  }
}

/**
 * Tests that the restored member can commit, by opening a session. That goes through the log like any write, but needs
 * neither an unused key nor a permission.
 */
function write(member: StoreMember): Promise<Result> {
  return new Promise((resolve, reject) => {
    const command = encodeCommand({ type: "openSession" });
    member.writes.submit(command, (outcome) => (outcome instanceof SynodError ? reject(outcome) : resolve(outcome)));
  });
}

function summarize({ counts, revision, checksum }: StoreState): string {
  return `${counts.keys} keys at revision ${revision} with checksum ${checksum}`;
}

function failed(what: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_BACKUP", `A member that starts from this backup ${what}.`);
}
