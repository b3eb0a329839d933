import { readFile } from "node:fs/promises";

/** The files with this process's CPU statistics: for cgroup v2, then for cgroup v1. */
const FILES = ["/sys/fs/cgroup/cpu.stat", "/sys/fs/cgroup/cpu/cpu.stat"];
/** Time between two samples. */
export const SAMPLE_MS = 10_000;
/** Enough samples to cover one minute. */
const SAMPLES = 6;

/** Counts since the container started. */
export interface CpuPeriods {
  /** The number of CPU scheduling periods (usually 100 ms each) in which the process ran. */
  readonly all: number;
  /** Periods in which it used up its quota, so the kernel throttled it. */
  readonly stopped: number;
}

/**
 * How often the kernel throttles this process because of a CPU limit. A member that is often throttled responds too
 * slowly to be the leader, although its CPU seems idle on average.
 */
export class CpuThrottling {
  readonly #read: () => Promise<CpuPeriods | null>;
  #samples: readonly CpuPeriods[] = [];

  constructor(read: () => Promise<CpuPeriods | null> = readPeriods) {
    this.#read = read;
  }

  /** Call this every `SAMPLE_MS`. */
  async sample(): Promise<void> {
    const periods = await this.#read();
    if (periods !== null) this.#samples = [...this.#samples, periods].slice(-SAMPLES - 1);
  }

  /**
   * The share of the last minute's periods in which the process was throttled, from 0 to 1. It is 0 without a limit,
   * and during the first minute, because startup is CPU-heavy.
   */
  get share(): number {
    const [first, last] = [this.#samples[0], this.#samples[SAMPLES]];
    if (first === undefined || last === undefined || last.all <= first.all) return 0;
    return (last.stopped - first.stopped) / (last.all - first.all);
  }
}

async function readPeriods(): Promise<CpuPeriods | null> {
  for (const file of FILES) {
    const text = await readFile(file, "utf8").catch(() => null);
    if (text !== null) return periodsIn(text);
  }
  return null;
}

/** Null if the control group has no CPU limit. */
export function periodsIn(text: string): CpuPeriods | null {
  const count = (name: string): number => Number(new RegExp(`^${name} (\\d+)$`, "m").exec(text)?.[1] ?? 0);
  const all = count("nr_periods");
  return all === 0 ? null : { all, stopped: count("nr_throttled") };
}
