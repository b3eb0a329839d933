import type { ErrorBody } from "../../base/errors/synod-error.ts";

/** The calls from a test to its supervisor. Each argument is the name of a member. `Cluster` describes the actions. */
export interface Actions {
  /** Resolves with the endpoints of the members. */
  start(...names: string[]): Promise<string[]>;
  leader(): Promise<string>;
  kill(name: string): Promise<unknown>;
  restart(name: string): Promise<void>;
  pause(name: string): Promise<unknown>;
  resume(name: string): Promise<unknown>;
  partition(...names: string[]): void;
  heal(): void;
}

export interface Request {
  readonly id: number;
  readonly action: keyof Actions;
  readonly names: readonly string[];
}

export interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: ErrorBody;
}
