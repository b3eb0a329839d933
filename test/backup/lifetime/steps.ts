// What can happen in a run. Archivers are in the middle of their tasks during most steps.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { readCatalog } from "../../../src/backup/archive/catalog.ts";
import { chooseTimeline, recordChoice } from "../../../src/backup/archive/choose-timeline.ts";
import type { Point } from "../../../src/backup/archive/choose-point.ts";
import { idOf, isBackup, parseFileName, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import { comparedIn, writeSuccessor } from "../../../src/backup/restore/recover.ts";
import { restoreBackup, type RestoreOptions } from "../../../src/backup/restore/restore-backup.ts";
import { readDirectory } from "../../../src/engine/member/disk/read-directory.ts";
import { bootstrappedAt } from "../../../src/engine/storage/directory/origin.ts";
import { ZERO_BALLOT } from "../../../src/paxos/ballot.ts";
import { STORE, StoreState } from "../../../src/store/store-state.ts";
import { del, put } from "../../store/helpers.ts";
import { FlippedFiles } from "../../support/flipped-files.ts";
import { namesIn } from "../archive/archived-cluster.ts";
import { ModelCluster, type Moment } from "./cluster.ts";
import { type Line, orRefusal } from "./oracle.ts";
import { type Archive, HOUR_MS, type Process, type Site, TASKS, type World } from "./world.ts";

const MAX = { sites: 3, archivers: 5 };
/** This is the longest pause of an archiver. */
const PASS_MS = 300_000;
const RETENTIONS = [HOUR_MS, 6 * HOUR_MS, 48 * HOUR_MS];

export function write({ random, sites, truth }: World, { cluster } = random.pick(sites)): void {
  truth.nowMs += 1_000;
  const key = `k${random.below(4)}`;
  cluster.write(random.chance(0.1) ? del(key) : put(key, String(truth.moments.length)));
}

/** Archivers begin tasks, and get as far as they get. */
export async function work(world: World): Promise<void> {
  const { random, interleaver } = world;
  for (let rounds = random.integer(1, 4); rounds > 0; rounds--) {
    if (random.chance(0.5)) write(world);
    for (const process of world.processes) for (const task of TASKS) if (random.chance(0.7)) world.begin(process, task);
    await interleaver.run(random.exponential(40));
  }
}

/** Leaves enough segments for a merge, which then meets restores. */
export async function writeMuch(world: World): Promise<void> {
  const site = world.random.pick(world.sites);
  for (let left = world.random.pick([4, 8, 34]); left > 0; left--) {
    write(world, site);
    await world.complete(["copy"]);
  }
  world.truth.nowMs += 25_000;
  await world.complete(["report", "save"]);
  await readingDrill(world);
}

export function wait({ truth, random }: World): void {
  truth.nowMs += random.pick([25_000, 25_000, HOUR_MS / 2, HOUR_MS, 4 * HOUR_MS, 25 * HOUR_MS]);
}

/** One task of an archiver runs ahead of its others, up to any operation. */
export async function kill(world: World): Promise<void> {
  const process = world.random.pick(world.processes);
  for (let left = world.random.below(4); left > 0; left--) write(world, process.site);
  world.begin(process, world.random.pick(["copy", "save", "save", "tidy"]));
  await world.interleaver.run(world.random.exponential(40));
  world.kill(process);
  const isSpare = world.processes.some(({ site }) => site === process.site);
  if (!isSpare || world.random.chance(0.7)) world.startArchiver(process.site, process.archive);
}

export function addArchiver(world: World): void {
  const { random, sites, archives, processes } = world;
  if (processes.length < MAX.archivers)
    world.startArchiver(random.pick(sites), random.pick(archives), random.pick(RETENTIONS));
}

export function outage(world: World): void {
  const process = world.random.pick(world.processes);
  const kinds = ["no store", "no room", "no deletes", "lost answers", "no members"] as const;
  process.outage = process.outage === null ? world.random.pick(kinds) : null;
}

export function forgetLog(world: World): void {
  const { cluster } = world.random.pick(world.sites);
  cluster.forgetLog();
  // Exemption: a cluster that went back in time, passed the archive's end and dropped that log looks like a gap.
  const { log, record, now } = cluster;
  const isAbandoned = (at: Moment): boolean => at.cluster === record.cluster && at.slot < now.slot && !log.includes(at);
  if (world.truth.moments.some(isAbandoned)) world.mayMix.add(record.cluster);
}

export function setClock({ random, wrongClocks, sites, processes }: World): void {
  const skewMs = random.pick([0, 5_001, 2 * HOUR_MS, 9_000 * HOUR_MS]) * random.pick([-1, 1]);
  if (wrongClocks === "leaders") random.pick(sites).cluster.skewMs = skewMs;
  if (wrongClocks === "archivers") random.pick(processes).skewMs = skewMs;
}

/** Cuts a file short, or changes a byte. */
export async function corrupt(world: World): Promise<void> {
  const { archive } = world.random.pick(world.processes);
  const file = world.random.pickIfAny(await filesIn(archive));
  if (file === undefined) return;
  const path = archive.oracle.store.locate(file.name);
  const bytes = readFileSync(path);
  const at = world.random.below(bytes.length);
  const isCut = bytes.length === 0 || world.random.chance(0.5);
  await archive.oracle.store.put(file.name, isCut ? bytes.subarray(0, at) : bytes.with(at, (bytes[at] ?? 0) ^ 1));
  world.say(`${file.name} is ${isCut ? "cut" : "changed"} at byte ${at}`);
  const line = archive.oracle.lines.get(idOf(file)) as Line;
  line.corrupt.push(file);
  archive.touched.add(line);
}

/** Restores that only read, while the archivers work. */
export async function readingDrill(world: World): Promise<void> {
  const { archive } = world.random.pick(world.processes);
  const { oracle } = archive;
  const line = world.random.pickIfAny([...oracle.lines.values()].slice(-2));
  const moment = line && world.random.pickIfAny(oracle.owed(line));
  if (line === undefined || moment === undefined) return;
  const store = world.storeFor(archive, { name: "a drill", outage: null });
  world.interleaver.start(line, "revision", () => oracle.checkRevision(line, moment, store));
  world.interleaver.start(line, "time", () => oracle.checkTime(line, moment.timestampMs + 1, store));
  world.interleaver.start(line, "end", () => oracle.checkEnd(line, store));
  await world.interleaver.run(world.random.below(30));
  await work(world);
}

/** A restored cluster archives beside the original, with a shorter retention. */
export async function archivingDrill(world: World): Promise<void> {
  const { archive } = world.random.pick(world.processes);
  const cluster = world.sites.length < MAX.sites && (await restored(world, archive, {}));
  if (cluster) addSite(world, cluster, archive, 60_000);
}

export function deleteSite(world: World): void {
  const site = world.random.pickIfAny(world.sites.slice(1));
  for (const process of world.processes) if (process.site === site) world.kill(process);
  world.sites = world.sites.filter((each) => each !== site);
}

export async function restoreAnyPoint(world: World): Promise<void> {
  const { random } = world;
  const { site, archive } = random.pick(world.processes);
  const line = random.pickIfAny([...archive.oracle.lines.values()]);
  const moment = line && random.pickIfAny(archive.oracle.owed(line));
  const point = {
    cluster: line?.id,
    ...random.pick([{}, { revision: moment?.revision }, { timeMs: moment?.timestampMs }]),
  };
  const cluster = await restored(world, archive, point, random.chance(0.5) ? site.cluster.record.cluster : undefined);
  if (cluster) replace(world, site, cluster);
}

export async function reinstallWithRestore(world: World): Promise<void> {
  const { site, archive } = world.random.pick(world.processes);
  const cluster = await restored(world, archive, {});
  if (cluster) replace(world, site, cluster);
}

export function reinstallEmpty(world: World): void {
  replace(world, world.random.pick(world.sites), bootstrapped(world));
}

/** The surviving member may lag. The person may compare its directory with the archive. */
export async function recover(world: World): Promise<void> {
  const { site, archive } = world.random.pick(world.processes);
  const { state, record, now } = site.cluster.copy(world.random.pick([0, 0, 5]));
  const found = world.random.chance(0.5) ? await archive.oracle.restore({ cluster: record.cluster }) : "";
  const seen = typeof found === "string" ? undefined : found;
  const handle = { slot: state.slot, leaderBallot: ZERO_BALLOT };
  const directory = { state, bootstrap: record, handle, identity: { id: record.cluster }, round: 0 };
  const cluster = await begun(world, now, (member) =>
    writeSuccessor(directory as never, member, seen?.archive && comparedIn(seen.archive)),
  );
  world.truth.shown.set(cluster.record.cluster, seen ? [seen.moment] : []);
  replace(world, site, cluster);
}

/** That takes a minute, so no call to the old members is still under way. */
export async function oldVolumes(world: World): Promise<void> {
  await world.interleaver.run();
  world.truth.nowMs += 60_000;
  const site = world.random.pick(world.sites);
  replace(world, site, site.cluster.copy(world.random.integer(1, 20)));
  // More may happen before an archiver notices.
  for (let left = world.random.pick([0, 2, 20]); left > 0; left--) write(world, site);
  await world.random.pick([work, work, work, forgetLog, recover])(world);
}

export function copyBeside(world: World): void {
  const { site, archive } = world.random.pick(world.processes);
  if (world.sites.length === MAX.sites) return;
  // Exemption: without a lock, two copies that run at once can both extend one timeline.
  world.mayMix.add(site.cluster.record.cluster);
  addSite(world, site.cluster.copy(world.random.below(20)), archive);
}

/** A person chooses any timeline. The command may be killed. */
export async function choose(world: World): Promise<void> {
  const { archive } = world.random.pick(world.processes);
  const id = world.random.pickIfAny([...archive.oracle.lines.keys()]);
  if (id !== undefined) await runChoose(world, archive, id, world.random.pick([Infinity, world.random.below(12)]));
}

/** The outages end, and the archivers complete their passes. Then `BackedUp` must be True, or name its remedy. */
export async function settle(world: World): Promise<void> {
  for (const process of world.processes) process.outage = null;
  await completePasses(world);
  const contested = world.random.pickIfAny(await checkConditions(world));
  if (contested === undefined || world.random.chance(0.5)) return;
  const { site, archive } = contested;
  const [, id = ""] =
    /synod backup choose \w+ --cluster (\S+)$/.exec(site.cluster.backedUp(archive.name).message) ?? [];
  await runChoose(world, archive, id);
  await completePasses(world);
  assert(!(await checkConditions(world)).includes(contested), `The choice of ${id} has not made BackedUp True.`);
}

/** Ends after two passes in which no archiver had anything to do. The scrubber needs a pass for each full backup. */
async function completePasses(world: World): Promise<void> {
  let least = 2;
  for (const archive of world.archives) {
    const [names, files] = [await namesIn(archive.oracle.store), await filesIn(archive)];
    const corrupt = [...archive.oracle.lines.values()].flatMap((line) => line.corrupt);
    const isHidden = ({ name, bytes }: ArchiveFile): boolean =>
      names.includes(name) &&
      !names.includes(`${name}.corrupt`) &&
      readFileSync(archive.oracle.store.locate(name)).length === bytes;
    if (corrupt.some(isHidden)) least += files.filter(isBackup).length + files.length / 16;
  }
  for (let passes = 0, quiet = 0; passes < least || quiet < 2; passes++) {
    assert(passes < least + 20, "The archivers never come to rest.");
    const before = world.trace.length;
    world.truth.nowMs += PASS_MS;
    await world.complete();
    quiet = world.trace.length === before ? quiet + 1 : 0;
  }
}

/** Returns the archivers whose clusters are contested. */
async function checkConditions(world: World): Promise<Process[]> {
  const contested: Process[] = [];
  for (const process of world.processes) {
    const { site, archive, name } = process;
    const { oracle } = archive;
    if (world.wrongClocks === "none") await checkPruned(world, process);
    const { status, reason, message } = site.cluster.backedUp(archive.name);
    if (status === "True") {
      const found = await oracle.restore({});
      const got = typeof found === "string" ? found : found.moment.keys;
      assert(got === site.cluster.now.keys, `BackedUp is True for ${name}, but a restore gives: ${got}`);
    } else {
      const hasRival = oracle.lines.size > 1;
      assert(reason === "Contested" && hasRival, `BackedUp stays ${status} for ${name}. ${message}`);
      contested.push(process);
    }
  }
  return contested;
}

/** Retention needs only one full backup that is older than itself. */
async function checkPruned({ truth }: World, { site, archive, name, retentionMs }: Process): Promise<void> {
  const { record, state } = site.cluster;
  const id = `${record.cluster}.${state.archive.watermarks.find((watermark) => watermark.name === archive.name)?.timelineNumber}`;
  const { corrupt = [], isMixed } = archive.oracle.lines.get(id) ?? {};
  const old = (await filesIn(archive))
    .filter((file) => isBackup(file) && idOf(file) === id && !corrupt.some((each) => each.name === file.name))
    .filter(({ savedMs }) => truth.nowMs - savedMs > retentionMs + PASS_MS);
  assert(old.length <= 1 || isMixed, `${name} keeps ${old.length} expired backups of ${id}.`);
}

async function runChoose(world: World, archive: Archive, id: string, operations = Infinity): Promise<void> {
  const { oracle } = archive;
  const catalog = await readCatalog(oracle.store);
  const timeline = await chooseTimeline(catalog, id);
  const line = oracle.lines.get(idOf(timeline)) as Line;
  line.shown.push(...oracle.ends);
  for (const other of oracle.lines.values()) other.replacedBy.add(timeline.cluster);
  oracle.chosen = operations === Infinity ? line.id : undefined;
  oracle.isChosenByRestore = false;
  const person: Pick<Process, "name" | "outage"> = { name: "a person", outage: null };
  world.interleaver.start(person, "choose", () =>
    orRefusal(recordChoice({ ...catalog, store: world.storeFor(archive, person) }, timeline)),
  );
  await world.interleaver.run(operations);
  person.outage = "killed";
}

async function filesIn({ oracle }: Archive): Promise<ArchiveFile[]> {
  return (await namesIn(oracle.store)).flatMap((name) => parseFileName(name) ?? []);
}

export function install(world: World): void {
  addSite(world, bootstrapped(world), world.archives[0]);
}

function addSite(
  world: World,
  cluster: ModelCluster,
  archive: Archive,
  retentionMs = world.random.pick(RETENTIONS),
): void {
  const site = { cluster, retentionMs };
  world.sites.push(site);
  world.startArchiver(site, archive);
}

function replace(world: World, site: Site, cluster: ModelCluster): void {
  world.say(`${cluster.record.cluster} at slot ${cluster.now.slot} takes the place of ${site.cluster.record.cluster}`);
  site.cluster = cluster;
  for (const process of world.processes.filter((each) => each.site === site && world.random.chance(0.5))) {
    world.kill(process);
    world.startArchiver(site, process.archive);
  }
}

function drawId({ random }: World): string {
  return Buffer.from(random.bytes(16)).toString("hex");
}

function bootstrapped(world: World): ModelCluster {
  return new ModelCluster(
    world.truth,
    { cluster: drawId(world), origin: bootstrappedAt(world.truth.nowMs) },
    new StoreState(),
  );
}

/** Null if the restore refuses. `replaces` makes it a restore in place. */
async function restored(
  world: World,
  { oracle, name }: Archive,
  point: Point,
  replaces?: string,
): Promise<ModelCluster | null> {
  const found = await oracle.restore(point);
  if (typeof found === "string") return null;
  world.say(`restoring ${JSON.stringify({ ...point, replaces })} from ${name}`);
  const backup = { ...found, ...(replaces && found.archive && { archive: { ...found.archive, replaces } }) };
  const cluster = await begun(world, found.moment, (member) => restoreBackup({ ...member, backup }));
  const id = cluster.record.cluster;
  world.truth.shown.set(id, oracle.ends);
  [oracle.chosen, oracle.isChosenByRestore] = [`${id}.1`, true];
  for (const archive of world.archives)
    for (const line of archive.oracle.lines.values()) if (line.end.cluster === replaces) line.replacedBy.add(id);
  return cluster;
}

/** The cluster that starts from the data directory which `build` writes. */
async function begun(world: World, from: Moment, build: (member: Omit<RestoreOptions, "backup">) => Promise<unknown>) {
  const [fileSystem, directory, nowMs] = [
    new FlippedFiles(new Map()).fileSystem(),
    "/data",
    (world.truth.nowMs += 5_000),
  ];
  const storage = { segmentBytes: 8_192 };
  await build({ fileSystem, directory, nowMs, storage, name: "a", address: "a:1", drawClusterId: () => drawId(world) });
  const { bootstrap, state } = await readDirectory(fileSystem, directory, STORE);
  world.say(`${bootstrap.cluster} begins from revision ${from.revision} of ${from.cluster}`);
  return new ModelCluster(world.truth, bootstrap, state, from);
}
