import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

/** A system call of a traced process. The lines of the trace are in chronological order. */
export interface SystemCall {
  readonly name: string;
  /** The file or the connection behind the file descriptor, as strace prints it. */
  readonly target: string;
  readonly bytes: Uint8Array;
  /** The position in the file; null for calls without one. */
  readonly offset: number | null;
  /** The return value: bytes written, 0 for a sync, negative after an error. */
  readonly result: number;
  /** The lines of the trace where the call began and where it returned. */
  readonly began: number;
  readonly returned: number;
  /** The same moments as Unix time in seconds, to compare calls of different processes. */
  readonly beganAt: number;
  readonly returnedAt: number;
}

const CALLS = "write,writev,pwrite64,pwritev,pwritev2,sendto,sendmsg,sendmmsg,fsync,fdatasync";

/**
 * Runs the command that follows under strace. With `-D` the command stays a direct child of its parent. The trace goes
 * to `<pid>.trace` in the folder that SYNOD_TEST_FOLDER names.
 */
export const STRACE_WRAPPER = [
  "sh",
  "-c",
  `exec strace -D -f --seccomp-bpf -ttt -T -yy -xx -s 4194304 -e signal=none -e trace=${CALLS} -o "$SYNOD_TEST_FOLDER/$$.trace" -- "$@"`,
  "sh",
];

/** Why strace does not work on this machine; null if it does. */
export function whyNoStrace(): string | null {
  const attempt = ["-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync", "--", "true"];
  const { error, status, stderr } = spawnSync("strace", attempt, { encoding: "utf8" });
  if (error !== undefined) return `strace does not run: ${error.message}`;
  return status === 0 ? null : `strace is not permitted to trace: ${stderr.trim().split("\n").at(-1)}`;
}

/** Why strace cannot attach to a running process on this machine; null if it can. */
export function whyNoAttach(): string | null {
  const script = "sleep 10 & strace -o /dev/null -e inject=all:signal=KILL -p $!; code=$?; kill $! 2>&-; exit $code";
  const { status, stderr } = spawnSync("sh", ["-c", script], { encoding: "utf8" });
  return status === 0 ? null : `strace cannot attach: ${stderr.trim().split("\n").at(-1)}`;
}

/** Blocks every `fdatasync` of a running process, until the returned function is called. */
export async function blockSyncs(pid: number): Promise<() => Promise<void>> {
  const inject = ["-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=600s"];
  const strace = spawn("strace", ["-f", "-o", "/dev/null", ...inject, "-p", String(pid)]);
  const ended = once(strace, "exit");
  // Its first line says that it has attached.
  await once(strace.stderr, "data");
  return async () => {
    strace.kill("SIGKILL");
    await ended;
  };
}

/** The traced process and all its threads have ended, and their trace is complete. */
export function isComplete(trace: string, pid: number): boolean {
  return new RegExp(`^${pid} +[0-9.]+ \\+\\+\\+ (exited|killed) `, "m").test(trace);
}

const LINE = /^(\d+) +(\d+\.\d+) (.*)$/;
const BEGIN = /^(\w+)\((\d+)<(.*?)>(?=[,)])/;
const END = /\) += (-?\d+|\?).*?(?:<(\d+\.\d+)>)?$/;

interface Unfinished {
  readonly line: number;
  readonly at: number;
  readonly text: string;
}

/**
 * Parses the trace of one process. The calls are in the order in which they began; those that never returned are
 * omitted.
 */
export function parseTrace(trace: string): SystemCall[] {
  const calls: SystemCall[] = [];
  const unfinished = new Map<string, Unfinished>();
  trace.split("\n").forEach((text, line) => {
    const [, thread = "", time = "", rest = ""] = LINE.exec(text) ?? [];
    if (rest.endsWith("<unfinished ...>")) {
      unfinished.set(thread, { line, at: Number(time), text: rest.slice(0, -" <unfinished ...>".length) });
      return;
    }
    const resumed = /^<\.\.\. \w+ resumed>/.exec(rest);
    const begun = resumed === null ? { line, at: Number(time), text: "" } : unfinished.get(thread);
    if (begun === undefined) return;
    const whole = begun.text + (resumed === null ? rest : rest.slice(resumed[0].length));
    const call = parseCall(whole, begun, line, resumed === null ? null : Number(time));
    if (call !== null) calls.push(call);
  });
  return calls.sort((a, b) => a.began - b.began);
}

function parseCall(text: string, begun: Unfinished, line: number, resumedAt: number | null): SystemCall | null {
  const begin = BEGIN.exec(text);
  const end = END.exec(text);
  if (begin === null || end === null) return null;
  const [, name = "", , target = ""] = begin;
  const result = Number(end[1]);
  if (!Number.isInteger(result)) return null;
  const bytes = writtenBytes(name, text, result);
  return {
    name,
    target: target.startsWith("\\x") ? unescape(target).toString("utf8") : target,
    bytes,
    result,
    offset: name.startsWith("pwrite") ? Number(/, (\d+)\) +=/.exec(text)?.[1]) : null,
    began: begun.line,
    returned: line,
    beganAt: begun.at,
    returnedAt: resumedAt ?? begun.at + Number(end[2] ?? 0),
  };
}

/** The bytes that the call wrote: the concatenated buffers, up to the return value. */
function writtenBytes(name: string, text: string, result: number): Uint8Array {
  if (name.endsWith("sync") || result <= 0) return new Uint8Array(0);
  const buffers = /^(write|pwrite64|sendto)$/.test(name) ? /, "([^"]*)"/g : /iov_base="([^"]*)"/g;
  const all = Buffer.concat([...text.matchAll(buffers)].map((match) => unescape(match[1] ?? "")));
  return all.subarray(0, result);
}

function unescape(hex: string): Buffer {
  return Buffer.from(hex.replaceAll("\\x", ""), "hex");
}
