import { SynodError } from "../base/errors/synod-error.ts";
import { refuseSurplus } from "../base/input/checks.ts";
import { MAX_KEY_BYTES } from "../store/limits.ts";
import type { Scope } from "./scope.ts";
import { inCallSpan } from "./tracing.ts";
import { keyText } from "./values/key-text.ts";
import { systemClock } from "../base/system/system-clock.ts";

/** The errors to which `trace` has added a key and a stack. An outer call, such as `withLock`, leaves them alone. */
const traced = new WeakSet<SynodError>();

/** Where a call came from. */
export interface Origin {
  readonly stack?: string;
}

export function origin(): Origin {
  const here = {};
  Error.captureStackTrace(here, origin);
  return here;
}

/**
 * Adds the key and the caller's stack to a `SynodError`. The result is a copy, because many calls can fail with the
 * same error. Without an origin, the stack has the functions that await this call.
 */
export function trace(error: unknown, subject: unknown, from: Origin | null = null): unknown {
  if (!(error instanceof SynodError) || traced.has(error)) return error;
  const copy = new SynodError(error.code, error.message, error.details);
  const key = error.key ?? keyIn(subject);
  if (key !== undefined) copy.key = key;
  if ("cause" in error) copy.cause = error.cause;
  if (from?.stack !== undefined) copy.stack = from.stack.replace(/^.*/, () => `${copy.name}: ${copy.message}`);
  traced.add(copy);
  return copy;
}

/** The key, prefix or range start in a call's unvalidated argument, as text for an error or a span. */
function keyIn(subject: unknown): string | undefined {
  const { key, prefix, start } = (subject ?? {}) as Record<string, unknown>;
  const name = key ?? prefix ?? start ?? subject;
  if (name instanceof Uint8Array) return keyText(name.subarray(0, MAX_KEY_BYTES));
  return typeof name === "string" ? name.slice(0, MAX_KEY_BYTES) : undefined;
}

/** Runs `call` in a span, if the client has a tracer. `subject` is the unchecked argument that names the call's key. */
export function inSpan<V, T>(
  { tracer, namespace }: Scope<V>,
  method: string,
  subject: unknown,
  call: () => Promise<T>,
): Promise<T> {
  const key = tracer && keyIn(subject);
  return inCallSpan(tracer, method, key === undefined ? undefined : namespace.prefix + key, call);
}

/** Runs a method that takes `count` arguments, of which the first names its key. */
export async function traceCall<V, T>(
  scope: Scope<V>,
  method: string,
  given: IArguments,
  count: number,
  call: (scope: Scope<V>) => Promise<T>,
): Promise<T> {
  const from = mayCapture() ? origin() : null;
  try {
    refuseSurplus(given, count);
    return await inSpan(scope, method, given[0], () => call(scope));
  } catch (error) {
    throw trace(error, given[0], from);
  }
}

const STACKS_PER_SECOND = 100;
const budget = { second: 0, left: 0 };

/**
 * Capturing a stack trace costs as much as the call itself, so we capture at most `STACKS_PER_SECOND`. The errors of
 * other calls get only V8's async stack.
 */
function mayCapture(): boolean {
  const second = Math.floor(systemClock.nowMs() / 1_000);
  if (second !== budget.second) Object.assign(budget, { second, left: STACKS_PER_SECOND });
  return budget.left-- > 0;
}
