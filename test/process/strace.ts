import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";

/** A system call of a traced process that succeeded. */
export interface SystemCall {
  readonly name: string;
  /** The path that the call names, or the file or connection behind its file descriptor. */
  readonly target: string;
  /** The new path of a rename. */
  readonly to: string | null;
  readonly bytes: Uint8Array;
  /** The position in the file; null for calls without one. */
  readonly offset: number | null;
  /** Unix time in seconds. */
  readonly beganAt: number;
  readonly returnedAt: number;
}

/** A pattern, because the names differ between processors. */
const CALLS = "'/^(p?write|send|f(data)?sync$|ftruncate|open(at)?$|mkdir|rename|unlink|rmdir)'";

/**
 * Runs the command that follows under strace. With `-D` the command stays a direct child of its parent. The trace goes
 * to `<pid>.trace` in the directory that SYNOD_TEST_DIR names. It has the first `bytes` of each write. Each `fdatasync`
 * of the member `slow` takes longer.
 */
export function straceWrapper(bytes: number, slow?: { readonly name: string; readonly syncMs: number }): string[] {
  const flags = `-D -f --seccomp-bpf -ttt -T -yy -xx -s ${bytes} -e signal=none -e trace=${CALLS}`;
  const delay = slow && `*" --name ${slow.name} "*) delay=--inject=fdatasync:delay_enter=${slow.syncMs}ms;;`;
  const run = `exec strace ${flags} $delay -o "$SYNOD_TEST_DIR/$$.trace" -- "$@"`;
  return ["sh", "-c", `delay=; case "$*" in ${delay ?? ""} esac; ${run}`, "sh"];
}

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
const ON_DESCRIPTOR = /^\w+\(\d+<(.*?)>(?=[,)])/;
const ON_PATH = /^(open|mkdir|rename|unlink|rmdir)/;
const END = /\) += (-?\d+|\?).*?(?:<(\d+\.\d+)>)?$/;

interface Unfinished {
  readonly at: number;
  readonly text: string;
}

/**
 * Parses the trace of one process. The calls are in the order in which they began; those that failed or never returned
 * are omitted. So are those that open a file without creating it.
 */
export function parseTrace(trace: string): SystemCall[] {
  const calls: SystemCall[] = [];
  const unfinished = new Map<string, Unfinished>();
  /** The path behind each file descriptor. A member names its files through the descriptor of its directory. */
  const opened = new Map<string, string>();
  const real = (path: string): string => path.replace(/^\/proc\/self\/fd\/(\d+)/, (link, fd) => opened.get(fd) ?? link);
  trace.split("\n").forEach((text) => {
    const [, thread = "", time = "", rest = ""] = LINE.exec(text) ?? [];
    if (rest.endsWith("<unfinished ...>")) {
      unfinished.set(thread, { at: Number(time), text: rest.slice(0, -" <unfinished ...>".length) });
      return;
    }
    const resumed = /^<\.\.\. \w+ resumed>/.exec(rest);
    const begun = resumed === null ? { at: Number(time), text: "" } : unfinished.get(thread);
    if (begun === undefined) return;
    const whole = begun.text + (resumed === null ? rest : rest.slice(resumed[0].length));
    const call = parseCall(whole, begun, resumed === null ? null : Number(time));
    const [, fd, path = ""] = /^open.*\) += (\d+)<(.*?)>/.exec(whole) ?? [];
    if (fd !== undefined) opened.set(fd, unescape(path).toString("utf8"));
    if (call !== null) calls.push({ ...call, target: real(call.target), to: call.to && real(call.to) });
  });
  return calls.sort((a, b) => a.beganAt - b.beganAt);
}

function parseCall(text: string, begun: Unfinished, resumedAt: number | null): SystemCall | null {
  const name = text.slice(0, text.indexOf("("));
  const end = END.exec(text.slice(-4_096));
  const result = Number(end?.[1]);
  if (end === null || !(result >= 0) || (name.startsWith("open") && !text.includes("O_CREAT"))) return null;
  const [target = "", to = null] = (
    ON_PATH.test(name) ? [...text.matchAll(/"([^"]*)"/g)].map((match) => match[1]) : [ON_DESCRIPTOR.exec(text)?.[1]]
  ).map((path = "") => (path.startsWith("\\x") ? unescape(path).toString("utf8") : path));
  return {
    name,
    target,
    to,
    bytes: /^(p?write|send)/.test(name) ? writtenBytes(name, text, result) : new Uint8Array(0),
    offset: name.startsWith("pwrite") ? Number(/, (\d+)\) +=/.exec(text)?.[1]) : null,
    beganAt: begun.at,
    returnedAt: resumedAt ?? begun.at + Number(end[2] ?? 0),
  };
}

/** The bytes that the call wrote: the concatenated buffers, up to the return value. */
function writtenBytes(name: string, text: string, result: number): Uint8Array {
  const buffers = /^(write|pwrite64|sendto)$/.test(name) ? /, "([^"]*)"/g : /iov_base="([^"]*)"/g;
  const all = Buffer.concat([...text.matchAll(buffers)].map((match) => unescape(match[1] ?? "")));
  return all.subarray(0, result);
}

function unescape(hex: string): Buffer {
  return Buffer.from(hex.replaceAll("\\x", ""), "hex");
}
