import { hostname } from "node:os";
import { badRequest } from "../../base/input/checks.ts";
import { pause } from "../../base/time/clock.ts";
import type { WithLeaseId } from "../option-checks.ts";
import { endOfWork, type Scope } from "../scope.ts";
import { EitherSignal } from "../../base/time/abort-signals.ts";
import { Term, type TermOptions, type Work } from "./term.ts";
import { lockNameOf } from "./lock-keys.ts";

/** The pause before a deposed leader campaigns again. */
const AGAIN_MS = 100;

let host: string | undefined;

/** The default value of a lock, such as `web-1[4711]`. The process id tells two processes on one host apart. */
export function processName(): string {
  return `${(host ??= hostname())}[${process.pid}]`;
}

/** Runs `work` once under a lock. Rejects with `SYNOD_ERR_LOCK_LOST` if the lock did not last until it returned. */
export async function withLock<V, T>(
  scope: Scope<V>,
  name: string,
  work: Work<V, T>,
  options: WithLeaseId<TermOptions>,
): Promise<T> {
  return await newTerm(scope, name, options).run(work);
}

/**
 * Runs `work` under a lock. Runs it again after each loss, and after it has failed while the cluster was in trouble.
 * Resolves with undefined when it is told to stop.
 */
export async function whileLeading<V, T>(
  scope: Scope<V>,
  name: string,
  work: Work<V, T>,
  options: WithLeaseId<TermOptions>,
): Promise<T | undefined> {
  const stop = new EitherSignal(scope.ended, options.signal);
  try {
    while (!stop.signal.aborted) {
      const term = newTerm(scope, name, { ...options, signal: stop.signal });
      try {
        return await term.run(work);
      } catch (cause) {
        if (term.interruption === null) throw cause;
        if (term.interruption === "trouble") {
          const message = `The function of ${JSON.stringify(term.name)} has failed, and may run again.`;
          const detail = cause instanceof Error ? ` ${cause.message}` : "";
          term.warn("SYNOD_ERR_UNREACHABLE", message + detail, { cause });
        }
      }
      await pause(scope.raw.calls.clock, AGAIN_MS, stop.signal);
    }
    return undefined;
  } finally {
    stop.end();
  }
}

function newTerm<V>(scope: Scope<V>, name: string, options: WithLeaseId<TermOptions>): Term<V> {
  const { lease, value = processName(), ...rest } = options;
  const fullName = scope.namespace.prefix + name;
  if (scope.guards.some(({ key }) => lockNameOf(key) === fullName))
    throw badRequest(`This client is fenced by the lock ${JSON.stringify(name)}, so it would wait for itself.`);
  endOfWork(scope).throwIfAborted();
  const shared = lease === undefined ? {} : { lease: scope.coordination.keptLease(lease) };
  return new Term(scope, fullName, { ...rest, ...shared, value });
}
