import { readFileSync } from "node:fs";

interface ProcessStat {
  readonly state: string;
  readonly group: number;
  readonly session: number;
  /** The process group that gets the input of this process's terminal. */
  readonly foregroundGroup: number;
}

/** Parses /proc/PID/stat, if it exists. The program name, in parentheses, can contain any character. */
export function statOf(pid: string): ProcessStat | null {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "latin1");
    const [state = "", , group, session, , foreground] = text.slice(text.lastIndexOf(")") + 2).split(" ");
    return { state, group: Number(group), session: Number(session), foregroundGroup: Number(foreground) };
  } catch {
    return null;
  }
}
