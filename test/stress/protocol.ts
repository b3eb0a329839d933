import type { Request } from "./grammar.ts";
import type { Revisions } from "./states.ts";

export interface Member {
  readonly name: string;
  readonly url: string;
  readonly etcd?: string;
}

/** How one connection behaves. */
export interface Visit {
  readonly member: Member;
  /** It sends this many copies of the request, without waiting for an answer. */
  readonly copies: number;
  /** If false, it never reads. */
  readonly reads: boolean;
  /** Closes the connection. */
  readonly signal: AbortSignal;
  /** Gets "ok" or the error of each answer. */
  answered(outcome: string): void;
  received(bytes: number): void;
}

/** An encoded request. */
export interface Prepared {
  readonly bytes: number;
  /** Opens a connection. Resolves when all copies are answered or the connection has ended, for whatever reason. */
  send(visit: Visit): Promise<void>;
}

export type Protocol = (request: Request, revisions: Revisions) => Prepared;
