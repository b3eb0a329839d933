import { once } from "node:events";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { connect, isIPv6 } from "node:net";
import { resolve } from "node:path";
import type { KeyRing } from "../../security/cluster-key/key-ring.ts";
import { writing } from "../../storage/backup/local-files.ts";
import { addressOf } from "../../client/bootstrap/address-of.ts";
import { requireStateVersion } from "../../api/calls/attempt.ts";
import { type BootstrapOptions, findNewMembers } from "../../client/bootstrap/bootstrap-cluster.ts";
import { readRecord, writeRecord } from "../../client/bootstrap/record-file.ts";
import { AdminClient } from "../../client/admin/admin.ts";
import { MemberClient } from "../../api/calls/member-client.ts";
import { retry } from "../../api/calls/retry.ts";
import { findPorts } from "../../local/ports.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { collectGarbage } from "../../server/process/process-memory.ts";
import { startNode } from "../../server/process/start.ts";
import type { MemberInfo } from "../../paxos/configuration.ts";
import { memberId, slot } from "../../paxos/ids.ts";
import { NodeFileSystem } from "../../storage/disk/file-system.ts";
import type { BootstrapRecord } from "../../storage/interface.ts";
import { installRules } from "./restored-rules.ts";
import { catchUpAndPromote, writeDataFolder } from "../long-steps.ts";
import { loadBackup } from "./checked-backup.ts";

const SEED = "backup-seed";
/** For one call to a member. It is far above the few round trips and syncs that the call takes. */
const CALL_MS = 30_000;
/** A member that shares our key folder reads it once a second. */
const RULES_MS = 2_500;
/** The pause after each poll, so a slow answer only makes the polls rarer. */
const POLL_MS = 100;
/** How long a member may take to receive the state. */
const CATCH_UP_MS = 30 * 60_000;

export interface FromBackup extends BootstrapOptions {
  /** The location of the backup. */
  readonly backup: string;
  /** The cluster's keys; null if it has none. */
  readonly keys: KeyRing | null;
  /** The folder that `keys` came from. */
  readonly keyFolder: string | undefined;
  /** Where the seed listens, as host:port. Default: a free port, on the interface that routes to the first member. */
  readonly seedAddress: string | undefined;
}

/**
 * Creates a cluster from a backup and new, running members. Returns its id.
 *
 * This process runs a temporary member, the seed, which starts from the backup. The first member joins and replaces it,
 * and then the others join. So no member votes before it has the whole state (rule 17, learner first), and members need
 * no endpoint for uploading state. After a crash at any point, call this again to finish creating the same cluster.
 */
export async function bootstrapFromBackup(options: FromBackup): Promise<string> {
  const { files, record, urls, report } = options;
  const { cluster, configuration } = (await readRecord(files, record)) ?? (await createSeed(options));
  const [seed] = configuration.voters;
  const [first = "", ...others] = urls;
  if (seed?.name !== SEED) throw usedRecord(record);
  if (!(await hasReplaced(options, first, cluster, seed))) await replaceSeed(options, first, seed);
  await rm(seedFolder(options), { recursive: true, force: true });
  const admin = new AdminClient(() => first, { keys: options.keys, retry: { forMs: options.timeoutMs } });
  for (const url of others) {
    report?.(`copying the state to ${url}`);
    await catchUpAndPromote(admin, await admin.add(addressOf(url)), { waitMs: CATCH_UP_MS });
  }
  return cluster;
}

function seedFolder({ record }: FromBackup): string {
  return resolve(`${record}.seed`);
}

/** Checks the backup and the members, restores the seed's data folder, and then writes the record. */
async function createSeed(options: FromBackup): Promise<BootstrapRecord> {
  const { urls, drawClusterId } = options;
  const backup = await loadBackup(options.backup);
  const found = await findNewMembers(options, options.now() + options.timeoutMs);
  found.forEach((identity, index) => requireStateVersion(urls[index] ?? "", identity, backup.state.version));
  if (backup.facts.rules !== undefined) {
    options.report?.(await installRules(options.keyFolder, backup.facts.rules));
    for (const url of urls) await requireRules(options, url);
  }
  const address = options.seedAddress ?? (await addressTowards(urls[0] ?? ""));
  const folder = seedFolder(options);
  const made = await writing(folder, async () => {
    // The folder is safe to delete: there is no record, so no member has ever heard from this seed.
    await rm(folder, { recursive: true, force: true });
    return writeDataFolder({ fileSystem: new NodeFileSystem(), backup, folder, name: SEED, address, drawClusterId });
  });
  const configuration = { voters: [{ id: memberId(made.memberId), name: SEED, address }], learners: [], removed: [] };
  const bootstrap = { cluster: made.cluster, configuration, configurationSlot: slot(0) };
  await writeRecord(options.files, options.record, bootstrap);
  return bootstrap;
}

/** Protected data must not end up on a member that is open to everybody. */
async function requireRules({ keys, now, pause }: FromBackup, url: string): Promise<void> {
  const member = new MemberClient(url, { timeoutMs: CALL_MS, keys });
  for (const deadline = now() + RULES_MS; now() < deadline; await pause(POLL_MS))
    if ((await member.status()).security.clients !== "Open") return;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    `The backup has access rules, but ${url} has none. Copy access.json to its key folder, then run this command again.`,
  );
}

/** Whether an earlier run got far enough that the cluster no longer needs the seed. */
function hasReplaced(options: FromBackup, url: string, cluster: string, seed: MemberInfo): Promise<boolean> {
  const member = new MemberClient(url, { timeoutMs: CALL_MS, keys: options.keys });
  return retry({ forMs: options.timeoutMs }, async () => {
    if ((await member.identity()).cluster !== cluster) return false;
    if (!existsSync(seedFolder(options))) return true;
    const { removed, pending } = await member.members();
    return removed.includes(seed.id) && pending === false;
  });
}

async function replaceSeed(options: FromBackup, url: string, seed: MemberInfo): Promise<void> {
  const { keyFolder, keys, timeoutMs } = options;
  const data = seedFolder(options);
  if (!existsSync(data)) throw usedRecord(options.record);
  options.report?.(`copying the state from ${seed.address} to ${url}`);
  // The seed loads a second copy of the state before it watches its own memory.
  collectGarbage();
  const security = keyFolder === undefined ? {} : { keyFolder, secure: true };
  const node = await startNode({ name: SEED, data, listen: seed.address, logLevel: "error", ...security });
  try {
    const isVoter = (): boolean => node.service.configuration.voters.some(({ id }) => id === seed.id);
    const onRetired = (asked: string): boolean => asked !== url && !isVoter();
    const admin = new AdminClient(() => (isVoter() ? node.url : url), { keys, retry: { forMs: timeoutMs }, onRetired });
    await catchUpAndPromote(admin, await admin.add(addressOf(url)), { waitMs: CATCH_UP_MS, replaces: seed.id });
  } finally {
    await node.stop();
  }
}

async function addressTowards(url: string): Promise<string> {
  const socket = connect(Number(addressOf(url).split(":").at(-1)), new URL(url).hostname.replace(/^\[|\]$/g, ""));
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(CALL_MS) }).catch(() => {
      throw new SynodError("SYNOD_ERR_UNREACHABLE", `Cannot connect to ${url}.`);
    });
    const host = socket.localAddress ?? "";
    const [port] = await findPorts(host, [null]);
    return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
  } finally {
    socket.destroy();
  }
}

function usedRecord(record: string): SynodError {
  return new SynodError("SYNOD_ERR_BAD_REQUEST", `${record} belongs to another cluster. Give --record a new file.`);
}
