import { recoverDirectory } from "../../../backup/restore/recover.ts";
import { restoreBackup } from "../../../backup/restore/restore-backup.ts";
import { takeBackup } from "../../../server/service/take-backup.ts";
import type { StoreState } from "../../../store/store-state.ts";
import { BackupReader, type ReadBackup } from "../../../backup/files/backup-reader.ts";
import { loadBootstrap } from "../../../engine/storage/directory/bootstrap-file.ts";
import { loadNote } from "../../../engine/storage/directory/restore-note.ts";
import type { BootstrapRecord } from "../../../engine/storage/interface.ts";
import { DIRECTORY } from "../computer.ts";
import { SimulatedDisk } from "../simulated-disk.ts";
import { type LifetimeCluster, holds } from "./cluster.ts";
import { turmoil } from "./episodes.ts";
import { Holders } from "./holders.ts";
import type { Host } from "./host.ts";
import type { Fleet } from "./fleet.ts";

/** The clock for offline commands such as a restore, which take no simulated time. */
const NO_TIMERS = { nowMs: () => 0, schedule: () => () => {} };
/** The simulated delay before a new cluster is bootstrapped. It matters because revisions start from the wall clock. */
const COMMAND_MS = 1_000;

/** The ways in which a person gives up a cluster and begins the next one. */
export class Bootstraps {
  readonly #fleet: Fleet;
  readonly #holders: Holders;
  readonly #backups: Uint8Array[][] = [];

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.#holders = new Holders(fleet);
  }

  async backUp({ member, record, name }: Host): Promise<void> {
    const { cluster, origin } = record;
    const backup = await takeBackup(member, { cluster, origin, member: name, release: "0.0.0" });
    this.#backups.push(Array.from(backup.bytes, (part) => new Uint8Array(part)));
    backup.release();
  }

  /** Gives up the current cluster and begins a new one. The old members run on for a while, perhaps with a quorum. */
  async bootstrapAgain(): Promise<void> {
    const fleet = this.#fleet;
    const { random } = fleet.world;
    await fleet.pass(COMMAND_MS);
    const first = await random.pick([
      () => this.#recover(),
      () => this.#recover(),
      () => this.#restore(),
      () => null,
    ])();
    first?.start();
    await fleet.passSomeTime();
    for (const host of fleet.hosts)
      if (first === null || host.onDisk?.cluster !== first.onDisk?.cluster) fleet.loseDisk(host, "is emptied by hand");
    if (first === null) fleet.current = null;
    else fleet.lost.clear();
    // If the first host's flags list only itself, mark it as joining. No peer remembers it now, so nothing else would
    // keep it from bootstrapping another cluster.
    const initialMember = fleet.hosts[0] as Host;
    if (initialMember.flags.peers.length < fleet.hosts.length)
      initialMember.flags = { ...initialMember.flags, existing: first !== null };
    if (random.chance(0.3)) await turmoil(fleet, 0);
  }

  async #recover(): Promise<Host | null> {
    const fleet = this.#fleet;
    const old = fleet.world.random.pickIfAny(fleet.current?.hosts ?? []);
    if (old === undefined) return null;
    await old.end();
    const contents = await old.readDirectory();
    if (contents === null) return null;
    if (contents.fence !== null) fleet.count("outcome salvage");
    const files = old.computer.disk.clone();
    const host = fleet.loseDisk(old, "gives its directory to a recovery");
    await recoverDirectory({ ...this.#options(host, files), confirm: async () => true });
    return this.#adopt(host, files, contents.state);
  }

  /** Restores a random backup, even one that was restored before. */
  async #restore(): Promise<Host | null> {
    const fleet = this.#fleet;
    const parts = fleet.world.random.pickIfAny(this.#backups);
    if (parts === undefined) return null;
    const backup = readBackup(parts);
    const known = [backup.facts, ...backup.facts.origin.ancestors].map(({ cluster }) => cluster);
    // Kill the members of every cluster that is neither the backup's nor one of its ancestors. If they dialed the
    // restored cluster, it would stop because of the cluster id mismatch.
    for (const host of fleet.hosts) if (!known.includes(host.onDisk?.cluster ?? "")) host.kill();
    const host = fleet.loseDisk(fleet.hosts[0] as Host, "is emptied for a restore");
    const files = new SimulatedDisk();
    await restoreBackup({ ...this.#options(host, files), backup });
    return this.#adopt(host, files, readBackup(parts).state);
  }

  #options({ self: { id, name, address }, flags }: Host, files: SimulatedDisk) {
    const fleet = this.#fleet;
    return {
      fileSystem: files.fileSystem(),
      directory: DIRECTORY,
      name,
      address,
      ...(flags.onlyBootstraps !== true && fleet.world.random.chance(0.5) && { peers: flags.peers }),
      nowMs: fleet.wallMs,
      drawClusterId: () => fleet.drawClusterId(),
      storage: { segmentBytes: 16_384, timers: NO_TIMERS, drawMemberId: () => id },
    };
  }

  /** Makes `host` the first member of a new cluster, which must keep the writes and the leases of `state`. */
  async #adopt(host: Host, files: SimulatedDisk, state: StoreState): Promise<Host> {
    const fleet = this.#fleet;
    const bootstrap = (await loadBootstrap(files.fileSystem(), DIRECTORY)) as BootstrapRecord;
    const writes = new Set([...fleet.clusters.values()].flatMap((cluster) => cluster.writes));
    host.computer.disk.mount(files);
    host.note = await loadNote(files.fileSystem(), DIRECTORY, { bootstrap });
    host.onDisk = bootstrap;
    fleet.written(host, bootstrap);
    const cluster = fleet.current as LifetimeCluster;
    cluster.writes = [...writes].filter((write) => holds(state, write));
    this.#holders.inherit(cluster, state);
    return host;
  }
}

function readBackup(parts: readonly Uint8Array[]): ReadBackup {
  const reader = new BackupReader();
  for (const part of parts) reader.push(part);
  return reader.finish();
}
