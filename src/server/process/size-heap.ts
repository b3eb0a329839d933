import { flushCompileCache } from "node:module";
import { parseArgs } from "node:util";
import { MAX_MEMORY_MIB } from "../../base/limits.ts";
import { planHeap } from "../../engine/member/memory-plan.ts";
import { availableBytes } from "./process-memory.ts";

const MIB = 1024 * 1024;

/** Names a descriptor that this process has inherited, as in `--etcd-key-file /dev/fd/3`. */
const DESCRIPTOR = /\/(dev|proc\/self)\/fd\/\d/;
/** The variables that can name a file for synod to read, such as `SYNOD_CREDENTIALS`. */
const OWN_VARIABLE = /^(SYNOD|ETCD|ETCDCTL|AWS)_|^KUBECONFIG$/;

/** `collectGarbage` needs this. */
export const NODE_FLAGS = ["--expose-gc"] as const;

/**
 * V8 compiles a function at its first call, and drops its code after a long rest. So writes would wait for the compiler
 * in nearly every election. These flags make V8 compile all at the start and keep it, which takes about 5 MiB.
 */
export const COMPILE_FLAGS = ["--no-lazy", "--no-flush-bytecode"] as const;

/**
 * Restarts a member with the heap that its memory plan needs, following `--memory-mib` in its arguments, or else the
 * variable `memoryVariable`. If the process cannot be restarted, it keeps its heap, and `planProcessMemory` fits the
 * quota to that.
 */
export function sizeHeap(memoryVariable?: string): void {
  const args = process.argv.slice(1);
  const options = { "memory-mib": { type: "string" } } as const;
  const variable = (memoryVariable && process.env[memoryVariable]) || undefined;
  const mib = Number(parseArgs({ args, options, strict: false }).values["memory-mib"] ?? variable);
  const processBytes = Number.isSafeInteger(mib) && mib <= MAX_MEMORY_MIB ? mib * MIB : availableBytes();
  restartWith([...heapFlags(processBytes, givenFlags()), ...COMPILE_FLAGS]);
}

/**
 * Restarts a command that replays a member's WAL, with a young generation no larger than a member's. During a long
 * replay, V8 would let it grow by about 50 MiB.
 */
export function limitYoungGeneration(): void {
  restartWith(heapFlags(availableBytes(), givenFlags()).filter((flag) => flag.startsWith("--max-semi")));
}

/**
 * Replaces the program with a Node.js that has `NODE_FLAGS` and `flags`, because V8 reads its flags only at the start.
 * The pid and the standard streams stay the same. Call it before anything else has been opened.
 *
 * It returns only if the process has all those flags, or cannot be replaced.
 */
export function restartWith(flags: readonly string[] = []): void {
  const args = process.argv.slice(1);
  const missing = [...flags, ...NODE_FLAGS].filter((flag) => !givenFlags().includes(flag));
  if (missing.length === 0 || !canRestart(args)) return;
  flushCompileCache();
  // `--disable-sigusr1` keeps that signal from opening the inspector before the new program can ignore it.
  const command = [process.execPath, "--disable-sigusr1", ...missing, ...process.execArgv, ...args];
  process.execve?.(process.execPath, command, process.env);
}

function givenFlags(): string {
  return [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" ");
}

/** The flags for Node.js that `given` lacks. A size that the user has set stays. */
export function heapFlags(processBytes: number, given: string): string[] {
  const { youngBytes, firstOldBytes, oldBytes } = planHeap(processBytes);
  return [
    ...(/(semi.space|heap).size/.test(given)
      ? []
      : [heapFlag("min-semi", youngBytes), heapFlag("max-semi", youngBytes)]),
    ...(/(old.space|heap).size/.test(given)
      ? []
      : [heapFlag("initial-old", firstOldBytes), heapFlag("max-old", oldBytes)]),
  ];
}

function heapFlag(space: "min-semi" | "max-semi" | "initial-old" | "max-old", bytes: number): string {
  return `--${space}-space-size=${Math.ceil(bytes / MIB)}`;
}

/**
 * Whether the process can safely re-execute itself. That closes all descriptors but the standard streams, including the
 * channel to a process manager such as pm2. And a profiler's signal that arrives meanwhile kills the process.
 */
function canRestart(args: readonly string[]): boolean {
  const settings = [
    ...args,
    ...Object.entries(process.env).flatMap(([name, value]) => (OWN_VARIABLE.test(name) ? [value] : [])),
  ];
  const needsDescriptors = process.channel !== undefined || DESCRIPTOR.test(settings.join(" "));
  const isProfiled = process.execArgv.some((flag) => /^--(cpu.)?prof$/.test(flag));
  return !needsDescriptors && !isProfiled && process.platform !== "win32" && process.permission?.has("child") !== false;
}
