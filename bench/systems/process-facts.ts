import { existsSync, readFileSync, statSync } from "node:fs";

/** Resident memory of a process in MiB, now or at its peak; 0 if it is unknown. */
export function residentMib(pid: number, field: "VmRSS" | "VmHWM" = "VmRSS"): number {
  try {
    const line = new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"));
    return Math.round(Number(line?.[1] ?? 0) / 1024);
  } catch {
    return 0;
  }
}

/**
 * The bytes that the disk of `directory` has written so far; NaN if it has no disk. The count of a process is useless,
 * because Linux charges each small write with a whole cached page, which can have a megabyte.
 */
export function writtenBytes(directory: string): number {
  const { dev } = statSync(directory);
  const path = `/sys/dev/block/${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}/stat`;
  return existsSync(path) ? 512 * Number(readFileSync(path, "utf8").trim().split(/\s+/)[6]) : NaN;
}

const TICKS_PER_SECOND = 100;

/** CPU time that a process has used so far, in seconds; 0 if it is unknown. */
export function cpuSeconds(pid: number): number {
  try {
    // The second field, the program's name in parentheses, can contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
    return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
  } catch {
    return 0;
  }
}

/** The sum of a metric over the members at these base URLs. */
export async function sumMetric(urls: readonly string[], name: string): Promise<number> {
  const values = await Promise.all(urls.map((url) => readMetric(`${url}/metrics`, name)));
  return values.reduce((sum, value) => sum + value, 0);
}

/** Reads a Prometheus metric without labels; 0 if it does not exist. */
export async function readMetric(url: string, name: string): Promise<number> {
  const text = await (await fetch(url)).text();
  const line = text.split("\n").find((candidate) => candidate.startsWith(`${name} `));
  return line === undefined ? 0 : Number(line.slice(name.length + 1));
}
