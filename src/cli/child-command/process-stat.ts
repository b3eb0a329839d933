import { readdirSync, readFileSync } from "node:fs";

export interface ProcessStat {
  readonly pid: number;
  /** The first 15 bytes of the program's name. */
  readonly name: string;
  /** False for a zombie, which signal 0 still finds. PID 1 in a container often never reaps them. */
  readonly isRunning: boolean;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** The process group that gets the input of this process's terminal. */
  readonly foregroundGroup: number;
  /** The number of the signal that has ended a zombie. It is 0 after a normal exit, and for another user's process. */
  readonly deadlySignal: number;
}

/** Reads a file in /proc/PID. It is empty if the process has gone, or is hidden from this user. */
export function readProc(pid: number | string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

/** Parses /proc/PID/stat, if it exists. The program name, in parentheses, can contain any character. */
export function statOf(pid: string): ProcessStat | null {
  const [, id, name, rest] = /^(\d+) \((.*)\) (.*)/s.exec(readProc(pid, "stat")) ?? [];
  if (name === undefined || rest === undefined) return null;
  const [state = "", ...fields] = rest.split(" ");
  const [parent = 0, group = 0, session = 0, , foregroundGroup = 0] = fields.map(Number);
  // A process whose main thread has exited looks like a zombie, but field 20 still counts its other threads.
  const isRunning = !"ZX".includes(state) || Number(fields[16]) > 1;
  // Field 52 is the status that waitpid(2) would report.
  const deadlySignal = Number(fields[48]) & 0x7f;
  return { pid: Number(id), name, isRunning, parent, group, session, foregroundGroup, deadlySignal };
}

/** This process. Null if there is no /proc, or if it shows another PID namespace, whose pids mean nothing here. */
export function ownStat(): ProcessStat | null {
  const stat = statOf("self");
  return stat?.pid === process.pid ? stat : null;
}

export function listPids(): string[] {
  return readdirSync("/proc").filter((name) => /^\d+$/.test(name));
}

/**
 * All processes. One that has exited since /proc was listed may have started another first, so /proc is then listed
 * again, up to 20 times.
 */
export function listProcesses(): ProcessStat[] {
  const stats = new Map<string, ProcessStat | null>();
  for (let pass = 0; pass < 20; pass++) {
    const added = listPids().filter((name) => !stats.has(name));
    for (const name of added) stats.set(name, statOf(name));
    if (added.every((name) => stats.get(name)?.isRunning === true)) break;
  }
  return [...stats.values()].filter((stat) => stat !== null);
}
