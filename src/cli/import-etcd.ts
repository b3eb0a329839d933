import { resolve } from "node:path";
import { drawClusterId } from "../api/cluster-id.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { credentialsOf } from "../etcd/import/etcd-credentials.ts";
import { Follower } from "../etcd/import/follower.ts";
import { type EtcdSnapshot, readSnapshotFile } from "../etcd/snapshot/read-snapshot.ts";
import { requireFreeFolder } from "../server/recovery/empty-folder.ts";
import { NodeFileSystem } from "../engine/storage/disk/file-system.ts";
import { requireDurableFolders } from "../base/system/platform.ts";
import { writing } from "../store/backup/local-files.ts";
import { writeDataFolder } from "./long-steps.ts";
import { byteCounter, withProgress } from "./progress.ts";
import { count } from "./table.ts";
import { type NewMember, nextSteps } from "./backup/new-member.ts";

/** How often to print the progress. It waits for nothing. */
const PROGRESS_MS = 1_000;
/** SIGHUP is excluded: a disconnected terminal must not be mistaken for the operator's decision to switch over. */
const SWITCH_SIGNALS = ["SIGINT", "SIGTERM"] as const;

export interface ImportFlags extends NewMember {
  readonly fromEtcd: string;
  readonly follow?: readonly string[];
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly user?: string;
  readonly password?: string;
  /** For a restore that nobody watches, where a warning would go unread. */
  readonly needsChecksum?: boolean;
}

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const warn = (line: string): void => void process.stderr.write(`Warning: ${line}\n`);

/** Runs `synod import`. The data folder is written last, so it has either all of the import or nothing. */
export async function importEtcd(flags: ImportFlags): Promise<void> {
  requireDurableFolders();
  const { data, name, address, peers, follow: urls } = flags;
  const first = peers?.[0]?.name ?? name;
  if (urls !== undefined && first !== name)
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `Run an import with --follow only for ${first}. The others start with empty folders.`,
    );
  const [fileSystem, folder] = [new NodeFileSystem(), resolve(data)];
  const snapshot = await withProgress("checking and reading the snapshot", (report) =>
    readSnapshotFile(flags.fromEtcd, byteCounter(report)),
  );
  if (flags.needsChecksum === true && !snapshot.hasChecksum)
    throw new SynodError(
      "SYNOD_ERR_BAD_BACKUP",
      "This is a copy of etcd's database file, which can lack acknowledged writes. Nothing was changed. " +
        "Save a snapshot with `etcdctl snapshot save`.",
    );
  describe(snapshot);

  const follower = urls === undefined ? null : new Follower(snapshot.keys, { urls, ...credentialsOf(flags), warn });
  await follower?.checkOrigin();
  await follower?.checkUsers(snapshot.auth);
  // Make the folder once the input has proved good, but before the clients are stopped.
  await writing(data, () => fileSystem.makeFolder(folder).then(() => requireFreeFolder(fileSystem, folder)));
  if (follower !== null) await followUntilSwitch(follower, snapshot.keys.store);
  await follower?.checkUsers(snapshot.auth);
  const state = snapshot.keys.finish((await follower?.leases()) ?? snapshot.leases);
  const made = await writing(data, () =>
    writeDataFolder({ fileSystem, folder, name, address, peers, drawClusterId, backup: { state } }),
  );
  const steps = nextSteps(flags, " --etcd-listen HOST:PORT");
  if (made === null) return void process.stdout.write(steps);
  const { keys, leases } = state.counts;
  say(
    `Created cluster ${made.cluster} in ${data} at revision ${state.revision}, with ${count(keys, "key")} and ${count(leases, "lease")}.`,
  );
  if (follower !== null) await requireNoLaterWrites(follower, state.revision);
  process.stdout.write(steps);
  if (snapshot.auth.enabled)
    say("`synod node` also serves the keys on its own port, which ignores etcd's users. Protect it with access rules.");
}

function describe({ keys, auth, hasChecksum }: EtcdSnapshot): void {
  say(`The snapshot has ${count(keys.store.size, "key")} at revision ${keys.store.revision}.`);
  if (!hasChecksum)
    warn(
      "This file has no checksum, so damaged values go unnoticed. If etcd has run on it, it can also lack " +
        "acknowledged writes. Prefer `etcdctl snapshot save`.",
    );
  const [users, roles] = [count(auth.users.length, "user"), count(auth.roles.length, "role")];
  say(`It has ${users} and ${roles}. Authentication is ${auth.enabled ? "enabled" : "disabled"}, and stays so.`);
}

async function followUntilSwitch(follower: Follower, store: { readonly revision: number }): Promise<void> {
  await withProgress("catching up with etcd", () => follower.catchUp());
  const signal = switchSignal();
  let shown = store.revision;
  say(`Following etcd at revision ${shown}. To switch, stop etcd's clients, then press Ctrl-C or send SIGTERM.`);
  const progress = setInterval(() => {
    if (store.revision !== shown) say(`At revision ${store.revision}.`);
    shown = store.revision;
  }, PROGRESS_MS);
  await follower.follow(signal).finally(() => clearInterval(progress));
  await follower.catchUp();
}

/**
 * Aborts on the first signal. Later ones are ignored, because `npx` forwards a Ctrl-C that this process also receives
 * directly.
 */
function switchSignal(): AbortSignal {
  const controller = new AbortController();
  controller.signal.addEventListener("abort", () => say("Reading etcd's last changes. To give up, press Ctrl-\\."));
  for (const name of SWITCH_SIGNALS) process.on(name, () => controller.abort());
  return controller.signal;
}

async function requireNoLaterWrites(follower: Follower, imported: number): Promise<void> {
  const revision = await follower.revision().catch((error: Error) => {
    warn(`Cannot check that etcd is still at revision ${imported}. ${error.message}`);
    return imported;
  });
  if (revision === imported) return;
  throw new SynodError(
    "SYNOD_ERR_PRECONDITION",
    `etcd has moved on to revision ${revision}, and the new cluster lacks those changes. ` +
      `See them with \`etcdctl watch --prefix "" --rev ${imported + 1}\`. If only leases expired, use the new cluster. ` +
      "Otherwise stop the remaining clients and import again, into an empty folder.",
  );
}
