import { AsyncLocalStorage } from "node:async_hooks";

/** The parts of a `Term` that the rest of a client uses. */
export interface Caller {
  readonly name: string;
  readonly stop: { readonly signal: AbortSignal };
  readonly mayFinish: boolean;
  readonly isRunning: boolean;
  readonly isLeading: boolean;
  /** While the term waits for its lock: the functions that may be waiting for it. */
  readonly waitingCallers: readonly Caller[];
  /** Whether the function runs while somebody waits for its lock. Never rejects. */
  blocksOthers(): Promise<boolean>;
  warnStillRunning(consequence: string): void;
}

const storage = new AsyncLocalStorage<readonly Caller[]>();
let running = 0;
let signalsAreOutside = false;

/**
 * The running functions that led to the current call, the outermost first. A timer or a listener inherits them from the
 * code that started it. So they may not await this call, and must never be a reason to fail it.
 */
export function callers(): readonly Caller[] {
  return storage.getStore()?.filter(({ isRunning }) => isRunning) ?? [];
}

/** Runs the function of a term, which then counts among the `callers` of all that it starts. */
export async function runAsCaller<T>(term: Caller, work: () => T | Promise<T>): Promise<T> {
  if (!signalsAreOutside) keepSignalsOutside();
  running += 1;
  try {
    return await storage.run([...callers(), term], work);
  } finally {
    // Before Node.js 24, an enabled storage slows down every promise of the process.
    if (--running === 0) storage.disable();
  }
}

/**
 * All handlers of a signal would inherit the callers of the first `process.on`, and their `close` would not wait for
 * those. Node.js subscribes to a signal in its own listener for `newListener`, so these two hide the callers from it.
 */
function keepSignalsOutside(): void {
  signalsAreOutside = true;
  let hidden: readonly Caller[] | undefined;
  process.prependListener("newListener", () => {
    hidden = storage.getStore();
    if (hidden !== undefined) storage.enterWith([]);
  });
  process.on("newListener", () => {
    if (hidden !== undefined) storage.enterWith(hidden);
  });
}
