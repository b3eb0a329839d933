/** Says how far the work is, such as "10 of 20 keys". Null hides the progress until the next report. */
export type Report = (state: string | null) => void;

/** Runs one step of long work. The command line passes a function that shows the title and the reports. */
export type Progress = <T>(title: string, work: (report: Report) => T | Promise<T>) => Promise<T>;

/** How a long operation, such as a restore, shows its progress, messages and warnings to the user. */
export interface Narrator {
  readonly progress: Progress;
  readonly say: (line: string) => void;
  readonly warn: (line: string) => void;
}

export const SILENT: Narrator = { progress: async (_, work) => work(() => {}), say: () => {}, warn: () => {} };

/** Returns a function that adds up bytes, and reports their sum. */
export function byteCounter(report: Report): (bytes: number) => void {
  let sum = 0;
  return (bytes) => report(`${((sum += bytes) / 2 ** 20).toFixed(1)} MiB`);
}

/** Passes the parts on, and reports their size. */
export async function* countBytes(parts: AsyncIterable<Uint8Array>, report: Report): AsyncGenerator<Uint8Array, void> {
  const add = byteCounter(report);
  for await (const part of parts) {
    add(part.length);
    yield part;
  }
}
