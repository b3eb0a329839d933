import type { SimulatedDisk } from "../../../src/simulation/simulator/simulated-disk.ts";

type Corruption = (disk: SimulatedDisk, path: string) => void | Promise<void>;

/** Every way in which a file goes bad. */
export const CORRUPTIONS = {
  flipped: (disk, path) => disk.corrupt(path, Uint8Array.of((disk.contents(path)[30] as number) ^ 4), 30),
  zeroed: (disk, path) => disk.corrupt(path, disk.contents(path).fill(0), 0),
  truncated: async (disk, path) => (await disk.fileSystem().open(path, "write")).truncate(30),
  deleted: async (disk, path) => {
    await disk.fileSystem().remove(path);
    await disk.fileSystem().syncDirectory(path.slice(0, path.lastIndexOf("/")));
  },
  /** Reads fail until another file takes its name. */
  unreadable: (disk, path) => {
    disk.fail = ({ kind, path: used }) => {
      if ((kind === "remove" && used === path) || (kind === "write" && used === `${path}.tmp`)) disk.fail = () => false;
      return kind.startsWith("read") && [path, `${path}.tmp`].includes(used);
    };
  },
} satisfies Record<string, Corruption>;

export const KINDS = Object.keys(CORRUPTIONS) as (keyof typeof CORRUPTIONS)[];

/** The segments that hold batches, oldest first. */
export function usedSegments(disk: SimulatedDisk): string[] {
  return disk.paths().filter((path) => path.endsWith(".wal") && disk.contents(path).some(Boolean));
}

/** Every file of a data directory, by its role. */
export const FILES = {
  identity: (disk) => ending(disk, "identity.json"),
  "bootstrap record": (disk) => ending(disk, "bootstrap.json"),
  "progress file": (disk) => ending(disk, "progress.json"),
  snapshot: (disk) => ending(disk, ".snap"),
  "oldest segment": (disk) => usedSegments(disk)[0] as string,
  "middle segment": (disk) => usedSegments(disk)[1] as string,
  "newest segment": (disk) => usedSegments(disk).at(-1) as string,
  "next segment": (disk) => ending(disk, ".wal"),
  reserve: (disk) => ending(disk, "reserve"),
} satisfies Record<string, (disk: SimulatedDisk) => string>;

/** Every file with every kind of corruption. Zeros do not change a blank file. */
export const CASES = (Object.keys(FILES) as (keyof typeof FILES)[])
  .flatMap((file) => KINDS.map((kind) => [file, kind] as const))
  .filter(([file, kind]) => kind !== "zeroed" || !["next segment", "reserve"].includes(file));

function ending(disk: SimulatedDisk, suffix: string): string {
  return disk.paths().findLast((path) => path.endsWith(suffix)) as string;
}
