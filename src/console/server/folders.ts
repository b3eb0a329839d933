import type { RangeItem, RangeQuery } from "../../api/types.ts";
import { quotaBytesOf } from "../../base/limits.ts";
import type { Child, Level, Size, Space } from "../answers.ts";
import { type ByteString, bytesOf, byteStringOf } from "../../store/key.ts";
import { keyAfter } from "../../store/key-range.ts";
import { type Reader, under } from "./reader.ts";

const SLASH = 0x2f;
/**
 * The limits for listing one folder of the key tree. Each of the `steps` reads finds at least one key or subfolder,
 * which is enough to fill the screen.
 */
const LEVEL = { steps: 40, children: 100, read: { limit: 32, only: "keys" } } as const;
const SPACE = { steps: 100, children: 20_000, read: { limit: 500 } } as const;

interface Plan {
  readonly steps: number;
  readonly children: number;
  readonly read: Pick<RangeQuery, "limit" | "only">;
}

/** A child with its first keys. */
type Sampled = Child & { readonly sample: readonly RangeItem[] };

interface Walk {
  readonly children: readonly Sampled[];
  readonly more: boolean;
}

/** A key up to the first slash after its prefix, or null if it has no such slash. */
export function folderOf(key: Uint8Array, prefixBytes: number): Uint8Array | null {
  // A key that starts with a slash, as those of Kubernetes do, is grouped by the slash after that.
  const end = key.indexOf(SLASH, prefixBytes || 1);
  return end === -1 ? null : key.subarray(0, end + 1);
}

/** The children of a prefix, starting with the name `from`. */
export async function readLevel(reader: Reader, prefix: ByteString, from: ByteString): Promise<Level> {
  const { children, more } = await walk(reader, prefix, from, LEVEL);
  return {
    children: children.map(({ name, isFolder, keys }) => ({ name, isFolder, keys })),
    more,
    keys: await reader.count(prefix),
  };
}

/** The sizes of the folders under a prefix, the largest first. */
export async function readSpace(reader: Reader, prefix: ByteString): Promise<Space> {
  const { children, more } = await walk(reader, prefix, "", SPACE);
  const folders = children
    .filter(({ isFolder }) => isFolder)
    .map(({ name, keys, sample }) => ({ name, ...sizeFrom(sample, keys) }));
  const others = children.flatMap(({ isFolder, sample }) => (isFolder ? [] : sample));
  const seen = children.reduce((sum, { keys }) => sum + keys, 0);
  return {
    folders: folders.sort((a, b) => b.bytes - a.bytes),
    others: sizeFrom(others, others.length),
    unread: more ? Math.max(0, (await reader.count(prefix)) - seen) : 0,
  };
}

function sizeFrom(sample: readonly RangeItem[], keys: number): Size {
  const bytes = sample.reduce((sum, { key, value }) => sum + quotaBytesOf(key, value.length), 0);
  return { keys, bytes: Math.round((bytes * keys) / (sample.length || 1)), isEstimate: sample.length < keys };
}

/** Lists the children of a prefix. Skips the rest of a folder that fills a read, so large folders cost no more. */
async function walk(reader: Reader, prefix: ByteString, from: ByteString, plan: Plan): Promise<Walk> {
  if (!reader.mayRead(prefix)) return walkRoots(reader, prefix, from, plan);
  const children: Sampled[] = [];
  const range = under(prefix);
  let start = from > prefix ? bytesOf(from) : range.start;
  for (let step = 0; step < plan.steps && children.length < plan.children && !reader.isSpent; step++) {
    const { items, more } = await reader.range({ start, end: range.end }, plan.read);
    const found = childrenIn(items, prefix);
    const last = found.at(-1);
    if (!more || last === undefined) return { children: [...children, ...found], more: false };
    if (!last.isFolder) {
      children.push(...found);
      start = keyAfter(bytesOf(last.name));
    } else if (found.length > 1) {
      // The page may have cut off its last folder, so leave that folder out and start the next read there.
      children.push(...found.slice(0, -1));
      start = bytesOf(last.name);
    } else {
      children.push({ ...last, keys: await reader.count(last.name) });
      start = under(last.name).end;
    }
  }
  return { children, more: true };
}

/** Like `walk`, for a prefix that the viewer may read only in part. Each readable prefix below it is a folder. */
async function walkRoots(reader: Reader, prefix: ByteString, from: ByteString, plan: Plan): Promise<Walk> {
  const names = reader.partsOf(prefix).filter((name) => name >= from);
  const children = await reader.map(names.slice(0, plan.steps), async (name) => {
    const { items, count } = await reader.range(under(name), plan.read);
    return { name, isFolder: true, keys: count, sample: items };
  });
  return { children, more: children.length < names.length };
}

function childrenIn(items: readonly RangeItem[], prefix: ByteString): Sampled[] {
  const groups = Map.groupBy(items, ({ key }) => byteStringOf(folderOf(key, prefix.length) ?? key));
  return Array.from(groups, ([name, sample]) => ({
    name,
    isFolder: folderOf(bytesOf(name), prefix.length) !== null,
    keys: sample.length,
    sample,
  }));
}
