// `synod watch` with a command or a directory.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { convertProcessSignalToExitCode } from "node:util";
import { updateCopy } from "../kv/apply/directory-copy.ts";
import { KeyDirectory } from "../kv/apply/key-directory.ts";
import { toJson } from "../kv/export/format.ts";
import { writing } from "../backup/files/local-files.ts";
import { badRequest } from "../base/input/checks.ts";
import { hasControllingTerminal } from "../base/system/nohup.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { printable } from "../base/text/printable.ts";
import { pause, toMs } from "../base/time/clock.ts";
import type { RawClient } from "../client/raw-client.ts";
import { rootScope } from "../client/scope.ts";
import { untilSuccess } from "../client/until-success.ts";
import { BYTES } from "../client/values/format.ts";
import { keyBytes } from "../client/values/key-text.ts";
import { type Keeps, startMirror } from "../client/watches/mirror.ts";
import { commandEnvironment } from "./child-command/environment.ts";
import { onStopSignal, signalProcess } from "./child-command/signals.ts";
import { printNotice } from "./output.ts";

/** Changes that never pause delay a run by at most this many times --debounce. */
const MAX_DELAYS = 10;
const SKIPS = "synod: --dir skips synod's own keys, keys with a lease or a TTL, and names that begin with a dot.\n";
const NO_KEYS = "synod: this cluster has no key with the prefix, so it may be the wrong one. Nothing is deleted.\n";

export interface RunFlags {
  readonly dir?: string;
  readonly debounce: number;
}

/** At the start and after each burst of changes, updates the directory and then runs the command. */
export async function watchAndRun(
  client: RawClient,
  prefix: string,
  command: readonly string[],
  { dir, debounce }: RunFlags,
  signal: AbortSignal,
): Promise<void> {
  const { update, keeps } = dir === undefined ? {} : await openCopy(dir, prefix);
  const scope = { ...rootScope(client), format: BYTES };
  using mirror = await untilSuccess({ clock: systemClock, signal }, () => startMirror(scope, prefix, {}, keeps));
  let [changed, changedMs, woken] = [new Set(mirror.keys()), 0, new AbortController()];
  /** Aborts when the client leaves the last cluster in which the prefix had keys. Null until it has had any. */
  let lastClusterLeft = mirror.size > 0 ? client.clusterLeft : null;
  mirror.onChange((keys) => {
    for (const key of keys) changed.add(key);
    if (mirror.size > 0) lastClusterLeft = client.clusterLeft;
    changedMs = performance.now();
    woken.abort();
  });
  for (;;) {
    woken = new AbortController();
    // An empty prefix may only mean that the client has reached a new or wrong cluster. So believe that all keys are
    // gone only if this process has seen them deleted in the cluster that it is connected to.
    const isInDoubt = mirror.size === 0 && (lastClusterLeft === null || lastClusterLeft.aborted);
    if (isInDoubt && (update !== undefined || lastClusterLeft !== null)) printNotice(NO_KEYS);
    if (!isInDoubt || lastClusterLeft === null) {
      // Take the directory's content and the command's input in one turn of the event loop, so both have one revision.
      const input = inputOf(mirror.revision, [...changed], command.length > 0 ? [...mirror] : []);
      changed = new Set();
      if (!isInDoubt) await update?.(mirror);
      if (command.length > 0 && !signal.aborted) await run(command, input);
    }
    await pause(systemClock, Infinity, AbortSignal.any([signal, woken.signal]));
    const lastMs = performance.now() + MAX_DELAYS * toMs(debounce);
    const leftMs = (): number => Math.min(changedMs + toMs(debounce), lastMs) - performance.now();
    while (leftMs() > 0 && !signal.aborted) await pause(systemClock, leftMs(), signal);
    if (signal.aborted) return;
  }
}

interface Copy {
  /**
   * Updates the directory from `mirror`. It writes all files before its first `await`, so they have one revision. It
   * prints only the messages that the previous call did not have.
   */
  update(mirror: ReadonlyMap<string, Uint8Array>): Promise<void>;
  readonly keeps: Keeps;
}

async function openCopy(path: string, prefix: string): Promise<Copy> {
  const directory = await writing(`to ${path}`, async () => KeyDirectory.forWriting(path, prefix));
  printNotice(SKIPS);
  let said = new Set<string>();
  return {
    update: async (mirror) => {
      const messages = new Set(await writing(`to ${path}`, async () => updateCopy(directory, mirror)));
      for (const message of messages) if (!said.has(message)) printNotice(`synod: ${message}\n`);
      said = messages;
    },
    keeps: ({ key, lease }) => lease === null && !directory.isHidden(keyBytes(key, "key")),
  };
}

/** One JSON document, in parts that are made only as fast as the command reads them. */
function* inputOf(revision: number, changed: string[], entries: [string, Uint8Array][]): Generator<string, void> {
  yield `{"revision":${revision},"changed":${JSON.stringify(changed)},"keys":{`;
  for (const [index, [key, value]] of entries.entries())
    yield `${index > 0 ? "," : ""}${JSON.stringify(key)}:${JSON.stringify(toJson(value))}`;
  yield "}}\n";
}

/** Runs the command to its end, and passes stop signals on. Throws if it cannot be started. */
async function run([program = "", ...args]: readonly string[], input: Iterable<string>): Promise<void> {
  // Without a terminal, give the command a process group, so that a signal reaches its children too.
  const detached = process.platform !== "win32" && !hasControllingTerminal();
  const child = spawn(program, args, { env: commandEnvironment(), detached, stdio: ["pipe", "inherit", "inherit"] });
  let isStopped = false;
  const forget = onStopSignal((name) => {
    printNotice(`synod: waiting for ${printable(program)} to end.\n`);
    isStopped = true;
    // A terminal has sent Ctrl-C to the command already.
    if (detached || name !== "SIGINT") signalProcess((detached ? -1 : 1) * Number(child.pid), name);
  });
  // A command need not read its input.
  pipeline(Readable.from(input), child.stdin).catch(() => {});
  const [code, name] = await once(child, "exit")
    .catch(({ message }: Error) => Promise.reject(badRequest(`Cannot run ${program}: ${message}.`)))
    .finally(forget);
  if (code !== 0 && !isStopped)
    printNotice(
      `synod: ${printable(program)} has failed with the exit code ${code ?? convertProcessSignalToExitCode(name)}.\n`,
    );
}
