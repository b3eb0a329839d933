import { fetchStatus } from "../engine/calls/member-client.ts";
import type { Members, Status } from "../api/types.ts";
import { SynodError } from "../base/errors/synod-error.ts";
import { systemClock } from "../base/system/system-clock.ts";
import { pause, toMs } from "../base/time/clock.ts";
import { longestGap } from "../simulation/linearizability/write-gap.ts";
import type { Screen } from "../local/dev/screen.ts";
import { printable } from "../base/text/printable.ts";
import type { Audit } from "./audit.ts";
import { checkAll, GUARDED_KEY } from "./checks.ts";
import { type Fault, fewestFaults, victimsOf } from "./faults.ts";
import { type ChaosFlags, MAX_SECONDS } from "./options.ts";
import { followLeaders, type Leader } from "./leaders.ts";
import type { Load } from "./load.ts";
import { type Ending, type FaultRecord, formatCount, type Result, verdictOf } from "./result.ts";
import { ASK_MS, blamesCluster, fullStrength, type Target } from "./target.ts";
import { formatElapsed, formatMs, msOf, nowMs, nsOf } from "./time.ts";

/** The pause between two looks at the cluster. It is the resolution of the recovery times. */
const POLL_MS = 250;
/** The load runs this long at full strength around each fault, so that the report shows what is normal. */
const CALM_MS = 2_000;
/** How often the screen is redrawn: often enough for the displayed write pause to run like a stopwatch. */
const DRAW_MS = 100;
/** If this process itself freezes for longer, the report says so, because the cluster did not cause that pause. */
const STALL_MS = 500;

export interface RunParts {
  readonly flags: ChaosFlags;
  readonly target: Target;
  readonly load: Load;
  readonly audit: Audit;
  readonly screen: Screen;
  /** The leader's status at the start. */
  readonly status: Status;
  /** Aborted by Ctrl-C. */
  readonly interrupt: AbortSignal;
}

/** The faults of one run, and what followed them. */
export class Run {
  readonly #parts: RunParts;
  readonly #startedAtMs = nowMs();
  readonly #faults: FaultRecord[] = [];
  readonly #leaders: Leader[] = [];
  /** Why the cluster is not at full strength, or null. */
  #weakness: string | null = null;
  /** True if the last health check itself failed, so that `#weakness` says nothing about the cluster. */
  #isBlind = false;
  #blindMs = 0;
  #drawnAtMs = nowMs();
  /** A clock for the timeout. It omits the time in which this process stood still. */
  #awakeMs = 0;
  #stalledMs = 0;

  constructor(parts: RunParts) {
    this.#parts = parts;
  }

  /** Injects the faults of `round` as long as the flags say, or only observes. Then stops the load and checks it. */
  async complete(round: readonly Fault[]): Promise<Result> {
    const { flags, target, status, screen } = this.#parts;
    const over = new AbortController();
    void followLeaders(
      () => target.nodes(),
      status.ballot,
      (leader) => this.#elected(leader),
      over.signal,
    );
    const drawing = setInterval(() => this.#draw(), DRAW_MS);
    const ending = await (flags.watch === true ? this.#watch() : this.#inject(round)).catch(undecided).finally(() => {
      over.abort();
      clearInterval(drawing);
      screen.setBlock([]);
    });
    this.#say(`checking the history${this.#weakness === null ? "" : "; this can take two minutes"}`);
    return this.#judge(ending);
  }

  async #inject(round: readonly Fault[]): Promise<Ending | null> {
    const { flags, interrupt } = this.#parts;
    const count = flags.faults ?? (flags.duration === undefined ? round.length : Infinity);
    for (let done = 0; ; done++) {
      await pause(systemClock, CALM_MS, interrupt);
      const before = await this.#untilFullStrength();
      if ("verdict" in before) return before;
      if (done >= count || (done >= fewestFaults(round) && this.#timeIsUp)) return null;
      const ending = await this.#try(round[done % round.length] as Fault, before);
      if (ending !== null) return ending;
    }
  }

  /** Injects a fault and awaits the recovery. Checks that the victims went down, as a request may have no effect. */
  async #try(fault: Fault, { members }: Members): Promise<Ending | null> {
    const { target, interrupt } = this.#parts;
    const victims = victimsOf(fault, members, Math.random());
    const before = await target.boots();
    const findDown = () =>
      target.boots().then(
        (boots) => wentDown(before, boots),
        () => null,
      );
    this.#begin(target.nameFault(fault.method, fault.whom), victims, nowMs());
    // Wait for every `takeDown` even if one fails, so that the run cannot end while a member is still held down.
    const requests = await Promise.allSettled(victims.map((name) => target.takeDown(name, fault.method, interrupt)));
    const refused = requests.find((request) => request.status === "rejected");
    const downAtOnce = await findDown();
    const after = refused === undefined ? await this.#untilFullStrength() : undecided(refused.reason);
    const ending = "verdict" in after ? after : null;
    const doubt =
      this.#confirmDown(fault, downAtOnce ?? (await findDown()) ?? []) ?? (await this.#confirmLoss(fault, members));
    if (doubt === null) return ending;
    return { verdict: ending?.verdict ?? "undecided", reason: `${doubt} ${ending?.reason ?? ""}`.trim() };
  }

  /** Removes members that never went down from the last fault's record. Returns a sentence naming them, or null. */
  #confirmDown({ method }: Fault, down: readonly string[]): string | null {
    const [number, record] = [this.#faults.length, this.#faults.at(-1) as FaultRecord];
    const spared = record.members.filter((name) => !down.includes(name));
    if (spared.length === 0) return null;
    record.members = record.members.filter((name) => down.includes(name));
    record.name = this.#parts.target.nameFault(method, record.members.join(", "));
    if (record.members.length === 0) this.#faults.pop();
    return `This command did not see ${spared.join(", ")} go down in fault ${number}.`;
  }

  /**
   * Checks that a wiped member came back with a new id, which proves the loss of its data. Otherwise records the fault
   * as a plain stop, and returns why.
   */
  async #confirmLoss({ method, whom }: Fault, before: Members["members"]): Promise<string | null> {
    if (method !== "wipe") return null;
    const [{ target }, record] = [this.#parts, this.#faults.at(-1) as FaultRecord];
    const [victim] = record.members;
    const url = target.nodes().find(({ name }) => name === victim)?.url;
    const status = url === undefined ? null : await fetchStatus(url, ASK_MS);
    if (status !== null && before.every(({ id }) => id !== status.id)) return null;
    record.name = target.nameFault("stop", whom);
    const seen =
      status === null
        ? "this command did not see it lose its data"
        : "it still has its data. The storage may reuse a volume's directory";
    return `The claim of ${victim} was deleted, but ${seen}. So fault ${this.#faults.length} counts only as a restart.`;
  }

  async #watch(): Promise<Ending | null> {
    const { flags, target, interrupt } = this.#parts;
    let boots = await target.boots();
    let [seenAtMs, untilMs] = [nowMs(), Infinity];
    this.#say("watching: take a member down now, and press Ctrl-C for the verdict");
    while (!interrupt.aborted && !this.#timeIsUp && this.#faults.length < (flags.faults ?? Infinity)) {
      await pause(systemClock, POLL_MS, interrupt);
      const [before, askedAtMs] = [boots, nowMs()];
      boots = await target.boots().catch(() => before);
      const down = wentDown(before, boots);
      if (down.length > 0) {
        this.#begin("went down", down, seenAtMs);
        untilMs = this.#awakeMs + toMs(flags.timeout);
      }
      seenAtMs = askedAtMs;
      if (this.#weakness === null || (await this.#look()) !== null) continue;
      if (this.#awakeMs >= untilMs) return this.#notRecovered();
    }
    const end = await this.#untilFullStrength();
    // Ctrl-C is the usual way to end `--watch`, so report an early end only if the cluster is unhealthy.
    if ("verdict" in end && this.#weakness !== null) return end;
    return this.#faults.length > 0 ? null : { verdict: "undecided", reason: "This command saw no member go down." };
  }

  get #timeIsUp(): boolean {
    return nowMs() - this.#startedAtMs >= toMs(this.#parts.flags.duration ?? MAX_SECONDS);
  }

  async #untilFullStrength(): Promise<Members | Ending> {
    const { flags, interrupt } = this.#parts;
    for (const untilMs = this.#awakeMs + toMs(flags.timeout); ; await pause(systemClock, POLL_MS, interrupt)) {
      const members = await this.#look();
      if (interrupt.aborted)
        return { verdict: "interrupted", reason: `The run was interrupted. ${this.#weakness ?? ""}`.trim() };
      if (members !== null) return members;
      if (this.#awakeMs >= untilMs) return this.#notRecovered();
    }
  }

  #notRecovered(): Ending {
    const rest = `in ${this.#parts.flags.timeout} s. ${this.#weakness}`;
    return this.#isBlind
      ? { verdict: "undecided", reason: `This command could not confirm full strength ${rest}` }
      : { verdict: "failed", reason: `The cluster did not recover ${rest}` };
  }

  /** Like `fullStrength`, but the cluster must also acknowledge writes. */
  async #strength(): Promise<Members | string> {
    const { target, load } = this.#parts;
    const sinceMs = Math.max(nowMs() - CALM_MS, this.#faults.at(-1)?.atMs ?? 0);
    const strength = await fullStrength(target);
    if (typeof strength === "string" || this.#lastWriteMs > sinceMs) return strength;
    const last = load.operations.findLast((it) => it.op === "write" && it.key !== GUARDED_KEY);
    const code = last === undefined || last.outcome === "ok" ? "SYNOD_ERR_TIMEOUT" : last.code;
    if (blamesCluster(code, target)) return `No write is acknowledged (${code}).`;
    throw new SynodError("SYNOD_ERR_UNREACHABLE", `All members seem well, but this command cannot write (${code}).`);
  }

  /** Checks the cluster once. At full strength, records all faults as recovered and returns the members. */
  async #look(): Promise<Members | null> {
    const askedAtMs = nowMs();
    const strength = await this.#strength().catch(undecided);
    this.#isBlind = typeof strength !== "string" && "verdict" in strength;
    if (this.#isBlind) this.#blindMs += nowMs() - askedAtMs + POLL_MS;
    if (typeof strength === "string" || "verdict" in strength) {
      this.#weakness = typeof strength === "string" ? strength : strength.reason;
      return null;
    }
    this.#weakness = null;
    const [atMs, open] = [nowMs(), this.#measureOpenFaults()];
    for (const fault of open) fault.recoveredAtMs = atMs;
    const pauses = open.map(({ pauseMs }) => formatMs(pauseMs)).join(", then ");
    if (open[0] !== undefined)
      this.#say(`full strength after ${formatMs(atMs - open[0].atMs)}; writes paused for ${pauses}`);
    return strength;
  }

  /** A fault's pause ends where the next fault begins, so that no fault is charged with the pause of a later one. */
  #measureOpenFaults(): readonly FaultRecord[] {
    const open = this.#faults.filter(({ recoveredAtMs }) => recoveredAtMs === null);
    for (const [at, fault] of open.entries()) fault.pauseMs = this.#longestPauseMs(fault.atMs, open[at + 1]?.atMs);
    return open;
  }

  #longestPauseMs(sinceMs: number, untilMs = nowMs()): number {
    return Math.round(longestGap(this.#parts.load.acknowledgedNs, nsOf(sinceMs), nsOf(untilMs)).lengthMs);
  }

  get #lastWriteMs(): number {
    return Math.max(this.#startedAtMs, msOf(this.#parts.load.acknowledgedNs.at(-1) ?? 0));
  }

  #begin(name: string, members: readonly string[], atMs: number): void {
    this.#faults.push({ name, members, atMs, recoveredAtMs: null, pauseMs: 0 });
    this.#weakness = `Waiting for ${members.join(", ")}.`;
    this.#say(`fault ${this.#faults.length}, ${name}: ${members.join(", ")}`);
  }

  #elected(leader: Leader): void {
    this.#leaders.push(leader);
    this.#say(`${leader.name} leads with ballot ${leader.ballot}`);
  }

  #say(text: string): void {
    this.#parts.screen.print([`${formatElapsed(nowMs() - this.#startedAtMs).padStart(5)}  ${text}`]);
  }

  #draw(): void {
    const gapMs = nowMs() - this.#drawnAtMs;
    this.#drawnAtMs += gapMs;
    this.#awakeMs += Math.min(gapMs, STALL_MS);
    if (gapMs > STALL_MS) this.#stalledMs = Math.max(this.#stalledMs, gapMs);
    const { name, ballot, atMs, untilMs } = this.#leaders.at(-1) as Leader;
    const isDown = this.#faults.some((it) => it.recoveredAtMs === null && it.atMs > atMs && it.members.includes(name));
    const writes = formatCount(this.#parts.load.acknowledgedNs.length);
    const paused = formatMs(nowMs() - this.#lastWriteMs);
    const line = `leader ${isDown || untilMs !== undefined ? "-" : name}   ballot ${ballot}   writes ${writes}   pause ${paused}`;
    this.#parts.screen.setBlock(["", line, printable(this.#weakness ?? "The cluster is at full strength.")]);
  }

  async #judge(ending: Ending | null): Promise<Result> {
    const { load, audit, target, status } = this.#parts;
    const endedAtMs = nowMs();
    this.#measureOpenFaults();
    // Measure from the first acknowledged write, so that the clients' time to connect does not count as a pause.
    const longestPauseMs = this.#longestPauseMs(Math.max(this.#startedAtMs, msOf(load.acknowledgedNs[0] ?? 0)));
    const checks = checkAll(await audit.finish());
    const errors: Record<string, number> = {};
    for (const it of load.operations) if (it.outcome !== "ok") errors[it.code] = (errors[it.code] ?? 0) + 1;
    const names = new Set([...status.configuration.voters, ...target.nodes()].map(({ name }) => name));
    return {
      verdict: verdictOf(checks, ending),
      reason: ending?.reason ?? null,
      cluster: target.description,
      version: status.version,
      members: [...names].sort(),
      startedAtMs: this.#startedAtMs,
      endedAtMs,
      acknowledged: load.acknowledgedNs.length,
      longestPauseMs,
      stalledMs: this.#stalledMs,
      blindMs: this.#blindMs,
      errors,
      checks,
      faults: this.#faults,
      leaders: this.#leaders,
    };
  }
}

function wentDown(before: ReadonlyMap<string, string>, now: ReadonlyMap<string, string>): readonly string[] {
  return [...before.keys()].filter((name) => now.get(name) !== before.get(name));
}

/** Ends a run as "undecided" after an error of this command itself, which says nothing about the cluster. */
function undecided(error: unknown): Ending {
  if (!(error instanceof SynodError)) throw error;
  return { verdict: "undecided", reason: `${error.code}: ${error.message}` };
}
