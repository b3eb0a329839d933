import { SynodError } from "../../base/errors/synod-error.ts";
import { getQuery } from "../../state/queries.ts";
import { NO_LEASE } from "../../state/records.ts";
import type { TickOptions } from "../options.ts";
import { ownKey } from "../own-keys.ts";
import type { Scope } from "../scope.ts";
import { EitherSignal } from "../signals.ts";
import { untilSuccess } from "../until-success.ts";
import { entryOf } from "../values/entry.ts";
import { jsonFormat } from "../values/format.ts";
import { whileLeading } from "./hold.ts";
import type { Lock } from "./lock.ts";
import type { HeldScope } from "./term.ts";

/** The last tick of a job that somebody began. It is stored under `name/last-tick`. */
interface LastTick {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly attempt: number;
  readonly finished: boolean;
}

export type Job<V> = (lock: Lock, scope: HeldScope<V>, tick: LastTick) => unknown;

/** A tick that kills each process that runs it must not block all later ones. */
const MAX_ATTEMPTS = 5;
/** Ticks pile up during an outage, and behind a job that takes longer than its period. */
const MAX_WAITING = 100;

const LAST_TICK = jsonFormat<LastTick>({
  "~standard": {
    validate(value) {
      const { at, attempt } = (value ?? {}) as Partial<LastTick>;
      return Number.isFinite(at) && Number.isFinite(attempt) ? { value } : { issues: [{ message: "it is no tick" }] };
    },
  },
});

/** Waits for the job's lock, and runs the tick unless another process has. Resolves with whether this one ran it. */
export async function oncePerTick<V>(
  scope: Scope<V>,
  name: string,
  job: Job<V>,
  options: TickOptions,
): Promise<boolean> {
  const { everyMs, at = new Date(), ...lockOptions } = options;
  const tick = new Tick(name, job, at.getTime(), everyMs);
  const stop = new EitherSignal(scope.ended, options.signal);
  try {
    // An outage reorders the lock's queue. This one keeps the ticks of a process in order.
    await scope.turns.take(`ticks of ${JSON.stringify(scope.namespace.prefix + name)}`, MAX_WAITING, stop.signal, () =>
      whileLeading(scope, name, (lock, fenced) => tick.catchUp(lock, fenced), { ...lockOptions, mayFinish: true }),
    );
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    stop.end();
  }
  if (tick.errors.length > 0) throw tick.errors.length === 1 ? tick.errors[0] : new AggregateError(tick.errors);
  return tick.ran;
}

/** One call of `oncePerTick`. */
class Tick<V> {
  ran = false;
  /** The errors of the job. */
  readonly errors: unknown[] = [];
  readonly #name: string;
  readonly #job: Job<V>;
  readonly #at: number;
  readonly #everyMs: number;

  constructor(name: string, job: Job<V>, at: number, everyMs: number) {
    this.#name = name;
    this.#job = job;
    this.#at = at;
    this.#everyMs = everyMs;
  }

  /** Repeats a tick that its process left unfinished, and then runs this one if it is a later one. */
  async catchUp(lock: Lock, scope: HeldScope<V>): Promise<void> {
    const { raw, namespace } = scope;
    const key = namespace.key(ownKey(`${this.#name}.last-tick`));
    const [record] = (await raw.read(getQuery(key), { signal: scope.ended })).items;
    const last = record && entryOf({ namespace, format: LAST_TICK }, key, record).value;
    const warn = (problem: string): void => {
      const tick = `The tick of ${new Date(last?.at ?? 0).toISOString()} in ${JSON.stringify(namespace.name(key))}`;
      raw.calls.events.warn(new SynodError("SYNOD_ERR_TICK_SKIPPED", `${tick} ${problem}.`));
    };
    if (last?.finished === false) {
      if (last.attempt < MAX_ATTEMPTS) await this.#run(lock, scope, key, { ...last, attempt: last.attempt + 1 });
      else warn(`was interrupted ${MAX_ATTEMPTS} times, so nobody runs it again`);
    }
    // Each scheduler fires by its own clock, so the times of one tick are close even if the clocks are not.
    if (last === undefined || this.#at - last.at > this.#everyMs / 2)
      await this.#run(lock, scope, key, { at: this.#at, attempt: 1, finished: false });
    else if (last.at > Date.now() + this.#everyMs)
      warn("lies in the future, so earlier ticks are skipped. Check the clocks, and delete that key");
  }

  async #run(lock: Lock, scope: HeldScope<V>, key: Uint8Array, tick: LastTick): Promise<void> {
    const { raw, guards, ended, term } = scope;
    const save = (state: LastTick): Promise<unknown> =>
      untilSuccess({ clock: raw.calls.clock, signal: lock.lost, onRetry: raw.calls.events.warn }, () =>
        raw.put(key, LAST_TICK.encode(state, "tick"), { lease: NO_LEASE, guards }),
      );
    term.stop.signal.throwIfAborted();
    await save(tick);
    await lock.confirm();
    ended.throwIfAborted();
    const errors: unknown[] = [];
    try {
      await this.#job(lock, scope, tick);
    } catch (error) {
      await term.examine(error);
      if (term.interruption !== null) throw error;
      errors.push(error);
    }
    // A job that was told to stop may have returned half-way.
    ended.throwIfAborted();
    await save({ ...tick, finished: true });
    this.ran = true;
    this.errors.push(...errors);
  }
}
