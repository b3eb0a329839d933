import type { TurnAnswer } from "../../../store/locks/turn.ts";
import type { Query, QueryResult } from "../../../store/queries.ts";
import type { Change, LeaseId } from "../../../store/records.ts";
import type { Result } from "../../../store/results.ts";
import type { Watch, WatchRequest } from "../../../store/watch-types.ts";
import { Violation } from "../../scenario/violation.ts";

/**
 * The changes that one watch delivered. Unless there is a bug, these are all the changes in its range between two
 * positions.
 */
export interface Watched extends Pick<WatchRequest, "start" | "end"> {
  from: Watch["from"] | null;
  next: Watch["from"] | null;
  readonly changes: Change[];
}

/** A command that was acknowledged. */
export interface Acknowledged {
  readonly command: Uint8Array;
  readonly result: Result;
  readonly sentMs: number;
}

export interface Answered {
  readonly query: Query;
  readonly result: QueryResult;
}

/** An acknowledged grant or renewal. */
export interface Renewal {
  readonly id: LeaseId;
  readonly ttlMs: number;
  /** When the client first sent it. */
  readonly sentMs: number;
}

/** A contender's place in the queue `name`. */
export type Place = Readonly<{ name: string; limit: number; key: Uint8Array; token: number }>;
export type Turn = Place & Readonly<{ answer: TurnAnswer; revision: number }>;

/**
 * The requests of a run's coordinators and tenants, with their responses. `check-journal.ts` compares them with the
 * log.
 */
export class Journal {
  readonly acknowledged: Acknowledged[] = [];
  readonly answered: Answered[] = [];
  readonly renewals: Renewal[] = [];
  readonly watched: Watched[] = [];
  readonly turns: Turn[] = [];
  /** How many contenders are between their join and their release. */
  openTurns = 0;
  /** The highest revision in any response so far. */
  #newest = 0;

  /** The lowest revision that a request sent from now on may see. */
  get newest(): number {
    return this.#newest;
  }

  /** Records a response at `revision`. `floor` is the value that `newest` had when the request was sent. */
  heard(revision: number, floor: number, what: string): void {
    if (revision < floor)
      throw new Violation(`${what} saw revision ${revision}, but revision ${floor} was known before it was sent`);
    this.#newest = Math.max(this.#newest, revision);
  }
}
