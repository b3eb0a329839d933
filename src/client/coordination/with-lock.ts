import { hostname } from "node:os";
import { badRequest } from "../../base/input/checks.ts";
import type { WithLeaseId } from "../option-checks.ts";
import { endOfWork, type Scope } from "../scope.ts";
import { LockedTask, type LockedTaskOptions, type Work } from "./locked-task.ts";
import { lockNameOf } from "../../store/locks/lock-keys.ts";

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
  options: WithLeaseId<LockedTaskOptions>,
): Promise<T> {
  return await newLockedTask(scope, name, options).run(work);
}

export function newLockedTask<V>(
  scope: Scope<V>,
  name: string,
  options: WithLeaseId<LockedTaskOptions>,
): LockedTask<V> {
  const { lease, value = processName(), ...rest } = options;
  const fullName = scope.namespace.prefix + name;
  if (scope.guards.some(({ key }) => lockNameOf(key) === fullName))
    throw badRequest(`This client is fenced by the lock ${JSON.stringify(name)}, so it would wait for itself.`);
  endOfWork(scope).throwIfAborted();
  const shared = lease === undefined ? {} : { lease: scope.coordination.keptLease(lease) };
  return new LockedTask(scope, fullName, { ...rest, ...shared, value });
}
