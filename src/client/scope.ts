import type { LockGuard } from "../api/conditional-write.ts";
import { Coordination } from "./coordination/coordination.ts";
import type { RawClient } from "./raw-client.ts";
import { Turns } from "./turns.ts";
import { type Format, TEXT } from "./values/format.ts";
import { Namespace } from "./values/namespace.ts";

/** The parts of a `Client`. Clients that come from the same `SynodClient` share the first three. */
export interface Scope<Value> {
  readonly raw: RawClient;
  readonly coordination: Coordination;
  readonly turns: Turns;
  readonly namespace: Namespace;
  readonly format: Format<Value>;
  /** Each write happens only while all these locks are held. */
  readonly guards: readonly LockGuard[];
  /** Ends the client's watches and registrations, and drains its locks. */
  readonly ended: AbortSignal;
  /** Aborted when the drain is over too, or a lock is lost. It ends the client's mirrors, and aborts its ticks. */
  readonly over: AbortSignal;
}

/** The scope of a whole client. */
export function rootScope(raw: RawClient): Scope<string> {
  const coordination = new Coordination(raw, raw.calls.clock, raw.calls.events.warn);
  const { closing: ended, closed: over } = coordination.holdings;
  return { raw, coordination, turns: new Turns(), namespace: new Namespace(""), format: TEXT, guards: [], ended, over };
}

/** The scope for the current call. It differs only inside a tick, whose calls go on while the client drains. */
export function scopeOfCall<V>(scope: Scope<V>): Scope<V> {
  const ended = scope.coordination.holdings.endOfCall(scope.ended);
  return ended === scope.ended ? scope : { ...scope, ended };
}

/** Drains and releases all that a client holds, and then closes its connection. */
export async function closeScope<V>({ coordination, raw }: Scope<V>): Promise<void> {
  await coordination.close();
  await raw.calls.close();
}
