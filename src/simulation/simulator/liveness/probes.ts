import { SynodError } from "../../../base/errors/synod-error.ts";
import { encodeCommand, NO_RETRY } from "../../../store/commands.ts";
import { keyFromText } from "../../../store/key.ts";
import type { World } from "../world.ts";
import type { StoreComputer } from "../store-program.ts";

/** One write or one linearizable read at one member. It is never repeated. */
export interface Probe {
  readonly computer: StoreComputer;
  readonly kind: "read" | "write";
  readonly begunMs: number;
  /** `ok`, an error code, or null while there is no answer. */
  outcome: string | null;
}

/** The key that the liveness probes write. No other simulated client uses it. */
const KEY = keyFromText("probe");

/** Sends a put of `bytes` bytes to a running member. */
export function put(computer: StoreComputer, bytes: number, done: (outcome: string) => void): void {
  const value = new Uint8Array(bytes);
  const command = encodeCommand({ type: "put", key: KEY, value, prevRevision: null, retry: NO_RETRY });
  computer.whenAwake(computer.boot, () =>
    computer.member?.writes.submit(command, (result) =>
      done(result instanceof SynodError || result.type === "refused" ? result.code : "ok"),
    ),
  );
}

/** Finds out by trying which members serve their clients. */
export class Probes {
  readonly #world: World;
  /** For each computer, the newest probe of each kind that succeeded, and when it did. */
  readonly #served = new Map<StoreComputer, Record<Probe["kind"], { begunMs: number; endedMs: number }>>();
  readonly #never: { readonly begunMs: number; readonly endedMs: number };

  constructor(world: World) {
    this.#world = world;
    this.#never = { begunMs: -Infinity, endedMs: world.nowMs };
  }

  /** Sends a read and a write to a running member. */
  send(computer: StoreComputer): Probe[] {
    const begunMs = this.#world.nowMs;
    const read: Probe = { computer, kind: "read", begunMs, outcome: null };
    const write: Probe = { computer, kind: "write", begunMs, outcome: null };
    computer.whenAwake(computer.boot, () => computer.member?.read((error) => this.#end(read, error?.code ?? "ok")));
    put(computer, 1, (outcome) => this.#end(write, outcome));
    return [read, write];
  }

  #end(probe: Probe, outcome: string): void {
    probe.outcome = outcome;
    if (outcome !== "ok") return;
    const served = this.#of(probe.computer);
    const begunMs = Math.max(probe.begunMs, served[probe.kind].begunMs);
    this.#served.set(probe.computer, { ...served, [probe.kind]: { begunMs, endedMs: this.#world.nowMs } });
  }

  /** Whether the member has served a read and a write that began at `fromMs` or later. */
  hasServed(computer: StoreComputer, fromMs: number): boolean {
    const { read, write } = this.#of(computer);
    return Math.min(read.begunMs, write.begunMs) >= fromMs;
  }

  /** The time during which the member has served no read, or no write. It counts from the first probe. */
  unservedMs(computer: StoreComputer): number {
    const { read, write } = this.#of(computer);
    return this.#world.nowMs - Math.min(read.endedMs, write.endedMs);
  }

  #of(computer: StoreComputer): Record<Probe["kind"], { begunMs: number; endedMs: number }> {
    return this.#served.get(computer) ?? { read: this.#never, write: this.#never };
  }
}
