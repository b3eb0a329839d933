import { DishonestHealth } from "../violations.ts";

/** How long a member's reported readiness may contradict its ability to serve before the run fails. */
export const HONEST_WITHIN_MS = 10_000;

/** What is known about one running voter at one moment. Times are 0 where they do not apply. */
export interface Observation {
  /** Why the member says that it is not ready; null if it says that it is. */
  readonly problem: string | null;
  readonly hungMs: number;
  /** The time during which it has served no read, or no write. */
  readonly unservedMs: number;
  /** The time during which it has served every request. */
  readonly servingMs: number;
}

/**
 * Honest health: a voter that has not been able to serve for 10 s is not ready, and one that has been able to for 10 s
 * is.
 */
export class HealthChecker {
  readonly #requestMs: number;
  /** When each member first claimed to be ready after it had long served nothing. */
  readonly #claimedMs = new Map<number, number>();

  constructor(requestMs: number) {
    this.#requestMs = requestMs;
  }

  check(member: number, nowMs: number, { problem, hungMs, unservedMs, servingMs }: Observation): void {
    if (problem !== null && servingMs >= HONEST_WITHIN_MS)
      throw new DishonestHealth(`member ${member} has served for ${HONEST_WITHIN_MS} ms and is not ready: ${problem}`);
    if (problem === null && hungMs >= HONEST_WITHIN_MS)
      throw new DishonestHealth(`member ${member} is ready although its disk has hung for ${HONEST_WITHIN_MS} ms`);
    if (unservedMs < HONEST_WITHIN_MS) return void this.#claimedMs.delete(member);
    // A member that claims to be ready may have just recovered, so it gets the time of one request to prove that.
    if (problem === null && !this.#claimedMs.has(member)) this.#claimedMs.set(member, nowMs);
    if (nowMs - (this.#claimedMs.get(member) ?? nowMs) > this.#requestMs)
      throw new DishonestHealth(`member ${member} was ready although it had not served for ${HONEST_WITHIN_MS} ms`);
  }
}
