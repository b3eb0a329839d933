import { flushCompileCache } from "node:module";
import { parseArgs } from "node:util";
import { MAX_MEMORY_MIB } from "../../base/limits.ts";
import { COMPILE_FLAGS, heapFlag } from "../../net/node-internals.ts";
import { planHeap } from "../../engine/member/memory/memory-plan.ts";
import { availableBytes } from "./process-memory.ts";

const MIB = 1024 * 1024;

/** Names a descriptor that this process has inherited, as in `--etcd-key-file /dev/fd/3`. */
const DESCRIPTOR = /\/(dev|proc\/self)\/fd\/\d/;

/**
 * Gives this process the heap that its memory plan needs, following `--memory-mib` in its arguments. V8 reads the sizes
 * only when it starts, so this replaces the program with a new Node.js, and does not return then. The pid and the
 * standard streams stay the same. Call it before anything else has been loaded or opened.
 *
 * If the process cannot be replaced, it keeps its heap, and `planProcessMemory` fits the quota to that.
 */
export function sizeHeap(): void {
  const args = process.argv.slice(1);
  const options = { "memory-mib": { type: "string" } } as const;
  const variable = args[1] === "etcd" ? process.env["ETCD_MEMORY_MIB"] || undefined : undefined;
  const mib = Number(parseArgs({ args, options, strict: false }).values["memory-mib"] ?? variable);
  const processBytes = Number.isSafeInteger(mib) && mib <= MAX_MEMORY_MIB ? mib * MIB : availableBytes();
  const flags = heapFlags(processBytes, [...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" "));
  if (flags.length === 0 || !canRestart(args)) return;
  flushCompileCache();
  // The flag for SIGUSR1 covers the time until the new program can ignore that signal.
  const command = [process.execPath, "--disable-sigusr1", ...flags, ...COMPILE_FLAGS, ...process.execArgv, ...args];
  process.execve?.(process.execPath, command, process.env);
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

/**
 * A restart closes all descriptors but the standard streams, and so the channel to a process manager such as pm2. And a
 * profiler's signal that arrives during the restart kills the process.
 */
function canRestart(args: readonly string[]): boolean {
  const needsDescriptors = process.channel !== undefined || args.some((argument) => DESCRIPTOR.test(argument));
  const isProfiled = process.execArgv.some((flag) => /^--(cpu.)?prof$/.test(flag));
  return !needsDescriptors && !isProfiled && process.platform !== "win32" && process.permission?.has("child") !== false;
}
