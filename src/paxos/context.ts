import type { Configuration } from "./configuration.ts";
import type { MemberId } from "./ids.ts";
import type { Limits, Timings } from "./interface.ts";
import type { Outbox } from "./outbox.ts";
import type { ReplicaLog } from "./replica-log.ts";
import type { Timeouts } from "./measured-timeouts.ts";

/** State that the parts of one core share. Each field has one writer. */
export interface Context {
  readonly self: MemberId;
  readonly boot: number | undefined;
  readonly timings: Timings;
  readonly timeouts: Timeouts;
  readonly limits: Limits;
  readonly thrifty: boolean;
  readonly outbox: Outbox;
  readonly log: ReplicaLog;
  /** The members that are not live, and those that lag (rule 9a, health). Only `PaxosCore` sets them. */
  readonly sick: Set<MemberId>;
  readonly behind: Set<MemberId>;
  /** The latest reports about the links, the disk and the state. Only `PaxosCore` sets them. */
  readonly linksDown: Set<MemberId>;
  diskFull: boolean;
  diverged: boolean;
  /** The disk failed. This member neither votes nor proposes until its process restarts. */
  fenced: boolean;
  /** The time and the random number of the last tick. Only `PaxosCore` sets them. */
  nowMs: number;
  random: number;
  /** The configuration in force: the one in the highest applied configuration entry. Only `Learner` sets it. */
  configuration: Configuration;
  /** Returns a number that no earlier message of this boot carried (rule 11, linearizable reads). */
  nextNonce(): number;
}
