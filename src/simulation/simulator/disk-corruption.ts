import { dirname } from "node:path";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import { WAL_DIRECTORY } from "../../engine/storage/directory/directory-layout.ts";
import { SECTOR_BYTES, sectorTag } from "../../engine/storage/wal/sector.ts";
import { isBlankSector } from "../../engine/storage/recovery/unwritten-space.ts";
import type { SimulatedDisk } from "./simulated-disk.ts";

/**
 * Flips one bit, or overwrites a sector with a copy of another. Returns whether there was anything to corrupt. A disk
 * that is `inUse` gets only flips: the WAL's last batch must never be zeroed (see `isOfLastBatch`), and a power loss
 * can still change which batch that is.
 */
export function corruptSomething(disk: SimulatedDisk, random: SeededRandom, inUse = false): boolean {
  if (random.chance(0.3) && flipInLastBatch(disk, random)) return true;
  const path = random.pickIfAny(disk.paths());
  const bytes = path === undefined ? new Uint8Array(0) : disk.contents(path);
  if (path === undefined || bytes.length === 0) return false;
  const at = drawUsed(bytes, random);
  const sector = inUse || random.chance(0.5) ? null : drawSector(disk, random);
  const to = at - (at % SECTOR_BYTES);
  if (sector === null) flip(disk, path, at, random.below(8));
  else if (isBlankSector(sector, 0) && isOfLastBatch(disk, path, to)) flip(disk, path, at, 0);
  else disk.corrupt(path, sector.subarray(0, bytes.length - to), to);
  return true;
}

/**
 * Flips a bit in the newest batch of the WAL. Nothing valid follows it, yet it may have been acknowledged (rule 14,
 * corrupt disk).
 */
function flipInLastBatch(disk: SimulatedDisk, random: SeededRandom): boolean {
  const files = disk.paths().filter(isWalFile);
  const newest = Math.max(0, ...files.map((path) => highestTag(disk.contents(path))));
  const path = files.find((file) => newest > 0 && highestTag(disk.contents(file)) === newest);
  if (path === undefined) return false;
  const bytes = disk.contents(path);
  const sectors = Array.from(
    { length: Math.floor(bytes.length / SECTOR_BYTES) },
    (_, index) => index * SECTOR_BYTES,
  ).filter((at) => tagAt(bytes, at) === newest);
  flip(disk, path, random.pick(sectors) + random.below(SECTOR_BYTES), random.below(8));
  return true;
}

/** Flips one bit in a file whose path matches. Returns that path. */
export function flipBit(disk: SimulatedDisk, pattern: RegExp, random: SeededRandom): string | undefined {
  const path = random.pickIfAny(disk.paths().filter((each) => pattern.test(each) && disk.contents(each).length > 0));
  if (path !== undefined) flip(disk, path, drawUsed(disk.contents(path), random), random.below(8));
  return path;
}

/** Zeroes the last few batches of the WAL, as if they had never been written. */
export function zeroEndOfWal(disk: SimulatedDisk, random: SeededRandom): void {
  const files = disk
    .paths()
    .filter(isWalFile)
    .map((path) => ({ path, bytes: disk.contents(path) }));
  const kept = Math.max(...files.map(({ bytes }) => highestTag(bytes))) - random.integer(1, 30);
  for (const { path, bytes } of files)
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES)
      if (tagAt(bytes, at) > Math.max(kept, 0)) disk.corrupt(path, new Uint8Array(SECTOR_BYTES), at);
}

/** Picks an offset in a file. Usually one with data, because WAL files consist largely of zeros. */
function drawUsed(bytes: Uint8Array, random: SeededRandom): number {
  const at = random.below(bytes.length);
  if (random.chance(0.2)) return at;
  const used = bytes.findIndex((byte, index) => index >= at && byte !== 0);
  return used === -1
    ? Math.max(
        0,
        bytes.findIndex((byte) => byte !== 0),
      )
    : used;
}

function drawSector(disk: SimulatedDisk, random: SeededRandom): Uint8Array {
  const bytes = disk.contents(random.pick(disk.paths()));
  const from = random.below(Math.ceil(bytes.length / SECTOR_BYTES)) * SECTOR_BYTES;
  return bytes.subarray(from, from + SECTOR_BYTES);
}

function flip(disk: SimulatedDisk, path: string, at: number, bit: number): void {
  disk.corrupt(path, Uint8Array.of((disk.contents(path)[at] as number) ^ (1 << bit)), at);
}

/**
 * Whether the sector belongs to the newest batch of the WAL, which no end marker covers yet. Zeros there look exactly
 * like a write that never happened. Nothing else on the disk could reveal the loss, so the disk is assumed not to lose
 * a sector that it reported as synced (rule 14, corrupt disk).
 */
function isOfLastBatch(disk: SimulatedDisk, path: string, at: number): boolean {
  const tag = tagAt(disk.contents(path), at);
  if (tag === 0 || !isWalFile(path)) return false;
  const tags = disk
    .paths()
    .filter(isWalFile)
    .map((file) => highestTag(disk.contents(file)));
  return tag === Math.max(...tags);
}

function isWalFile(path: string): boolean {
  return dirname(path).endsWith(`/${WAL_DIRECTORY}`);
}

/**
 * The tag (sequence number) of the last batch in a WAL segment. Follows only consecutive tags, because earlier
 * corruption of unused space can look like a tag.
 */
function highestTag(bytes: Uint8Array): number {
  let highest = isBlankSector(bytes, 0) ? 0 : tagAt(bytes, 0);
  for (let at = 0; highest > 0 && at < bytes.length; at += SECTOR_BYTES)
    if (tagAt(bytes, at) === highest + 1 && !isBlankSector(bytes, at)) highest += 1;
  return highest;
}

/** The tag of the batch that wrote this sector; 0 if there is none. */
function tagAt(bytes: Uint8Array, at: number): number {
  return at + SECTOR_BYTES > bytes.length ? 0 : sectorTag(bytes, at);
}
