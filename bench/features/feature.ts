import { hash } from "node:crypto";

/** The input of a program, which runs in a process of its own, so that its CPU time and memory are those of a client. */
export interface Run {
  readonly url: string;
  readonly size: number;
  /** Leaves all that the program has done so far out of the measurement. */
  begin(): Promise<void>;
}

/** A program may count its items, if they are not the size, and add a remark to its row. */
export type Program = (run: Run) => Promise<{ readonly items?: number; readonly remark?: string } | void>;

/** Shell commands, with the size in `$N`. Only `line` is measured. */
export interface Commands {
  readonly before?: string;
  readonly line: string;
}

export interface Feature {
  readonly id: string;
  /** The usual size, and what it counts. */
  readonly size: readonly [number, string];
  /** The unit of the costs, if it is not the unit of the size. */
  readonly item?: string;
  /** The content of the store at the start, in the number that the size says. By default it is empty. */
  readonly given?: "keys" | "locks";
  /** Runs `synod` beside the etcd cluster, which then has that content, because the command takes its data from etcd. */
  readonly readsEtcd?: true;
  readonly synod: Program | Commands;
  /** The same through etcd's counterpart of the interface. */
  readonly etcd?: Program | Commands;
}

export const PREFIX = "app/";

/** The `index`th key of a configuration with directories of 50 keys. Its value has 20 to 530 bytes, on several lines. */
export function entryAt(index: number): readonly [key: string, value: string] {
  const noise = hash("sha256", String(index));
  const value = `host: ${noise.slice(0, 12)}\n`.repeat(1 + (parseInt(noise.slice(12, 14), 16) % 28));
  return [`${PREFIX}service-${Math.floor(index / 50)}/${noise.slice(20, 28 + (index % 20))}`, value];
}

/** Calls `each` with the numbers below `count`, from this many callers at once. */
export async function repeat(count: number, each: (index: number) => unknown, callers = 1): Promise<void> {
  let next = 0;
  const call = async (): Promise<void> => {
    while (next < count) await each(next++);
  };
  await Promise.all(Array.from({ length: callers }, call));
}
