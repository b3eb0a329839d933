import type { LockGuard } from "../api/conditional-write.ts";
import { Coordination } from "./coordination/coordination.ts";
import type { Holder } from "./coordination/life-cycle-tracker.ts";
import type { RawClient } from "./raw-client.ts";
import type { Tracer } from "./tracing.ts";
import { ConcurrencyLimiter } from "./concurrency-limiter.ts";
import { type Format, TEXT } from "./values/format.ts";
import { Namespace } from "./values/namespace.ts";
import { UpdatePacer } from "./values/update-pacer.ts";

/** The parts of a `Client`. Clients that come from the same `SynodClient` share the first five. */
export interface Scope<Value> {
  readonly raw: RawClient;
  readonly coordination: Coordination;
  readonly limiter: ConcurrencyLimiter;
  readonly pacer: UpdatePacer;
  readonly tracer: Tracer | undefined;
  readonly namespace: Namespace;
  readonly format: Format<Value>;
  /** Each write happens only while all these locks are held. */
  readonly guards: readonly LockGuard[];
  /** For a client that was passed to a function under a lock: the enclosing lock holders, the outermost first. */
  readonly holders: readonly Holder[];
  /** Aborted when a graceful stop begins, as in `close`. Ends campaigns, and asks functions under locks to stop. */
  readonly ended: AbortSignal;
  /** Aborted when a graceful stop is over, or an enclosing lock is lost. Ends mirrors and `oncePerTick` jobs. */
  readonly over: AbortSignal;
}

/** The scope of a whole client. */
export function rootScope(raw: RawClient, tracer?: Tracer): Scope<string> {
  const coordination = new Coordination(raw, raw.calls.clock, raw.calls.events.warn);
  const { closing: ended, closed: over } = coordination.lifeCycles;
  const [limiter, pacer, namespace] = [new ConcurrencyLimiter(), new UpdatePacer(), new Namespace("")];
  return { raw, coordination, limiter, pacer, tracer, namespace, format: TEXT, guards: [], holders: [], ended, over };
}

/**
 * The signal that ends a client's watches, registrations and waits for locks. For the client of a function under a
 * lock, it is aborted at the end of a drain instead of the start, so that the function can finish its work.
 */
export function endOfWork<V>({ holders, ended, over }: Scope<V>): AbortSignal {
  return holders.length > 0 ? over : ended;
}

/** Drains and releases all that a client holds, and then closes its connection. */
export async function closeScope<V>({ coordination, raw }: Scope<V>): Promise<void> {
  await coordination.close();
  await raw.calls.close();
}
