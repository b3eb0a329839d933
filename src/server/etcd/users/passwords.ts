import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { LIMITS } from "../../../base/errors/limits.ts";
import { Code } from "../../grpc/call.ts";
import type { Job } from "../../../base/scheduler/job.ts";
import { type Leave, Seats } from "../../../base/scheduler/seats.ts";
import { EtcdError, etcdError } from "../errors.ts";

/** The same work as Node's default, in half the memory (8 MiB). Changing the parameters requires a new `SCHEME`. */
const COST = { N: 8_192, r: 8, p: 2 };
const SCHEME = "scrypt1";
const SALT_BYTES = 16;
const HASH_BYTES = 32;
const MAX_PASSWORD_BYTES = LIMITS.passwordBytes.value;
export const MAX_QUEUED_PASSWORDS = LIMITS.waitingPasswords.value;

/** The call that needs a hash. A `CallContext` is one. */
interface Asker {
  readonly job: Job;
  readonly signal: AbortSignal;
}

/**
 * Hashes passwords in the thread pool, one at a time. The log's disk writes use the same pool, so a flood of logins
 * must not fill it. Connections take turns. Both methods reject if too many calls wait, or if the call is over before
 * its turn.
 */
export class Passwords {
  readonly #seats = new Seats(1, MAX_QUEUED_PASSWORDS);

  async hash(password: string, asker: Asker): Promise<string> {
    const salt = randomBytes(SALT_BYTES).toString("base64");
    return `${SCHEME}:${salt}:${(await this.#derive(password, salt, asker)).toString("base64")}`;
  }

  /** An empty `stored` matches nothing but takes just as long, so timing does not reveal which users exist. */
  async matches(password: string, stored: string, asker: Asker): Promise<boolean> {
    const [scheme, salt = "", hash = ""] = stored.split(":");
    const actual = await this.#derive(password, salt, asker);
    return scheme === SCHEME && timingSafeEqual(actual, Buffer.from(hash, "base64"));
  }

  async #derive(password: string, salt: string, { job, signal }: Asker): Promise<Buffer> {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES)
      throw new EtcdError(Code.invalidArgument, `A password can have at most ${MAX_PASSWORD_BYTES} bytes.`);
    const leave = await new Promise<Leave>((resolve, reject) => {
      if (!this.#seats.request(job.lane, resolve)) reject(etcdError("too many requests"));
    });
    try {
      return await derive(password, salt, signal);
    } finally {
      leave();
    }
  }
}

function derive(password: string, salt: string, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    scrypt(password, salt, HASH_BYTES, COST, (error, hash) => (error === null ? resolve(hash) : reject(error)));
  });
}
