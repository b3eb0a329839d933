import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { Code } from "../../grpc/call.ts";
import { EtcdError, etcdError } from "../errors.ts";

/** The same work as Node's default, in half the memory (8 MiB). Changing the parameters requires a new `SCHEME`. */
const COST = { N: 8_192, r: 8, p: 2 };
const SCHEME = "scrypt1";
const SALT_BYTES = 16;
const HASH_BYTES = 32;
const MAX_PASSWORD_BYTES = 1_024;
export const MAX_QUEUED_PASSWORDS = 256;

/**
 * Hashes passwords in the thread pool, one at a time. The log's disk writes use the same pool, so a flood of logins
 * must not fill it. Both methods reject if the queue is full, or if `signal` aborts before their turn.
 */
export class Passwords {
  #last: Promise<unknown> = Promise.resolve();
  #queued = 0;

  async hash(password: string, signal: AbortSignal): Promise<string> {
    const salt = randomBytes(SALT_BYTES).toString("base64");
    return `${SCHEME}:${salt}:${(await this.#derive(password, salt, signal)).toString("base64")}`;
  }

  /** An empty `stored` matches nothing but takes just as long, so timing does not reveal which users exist. */
  async matches(password: string, stored: string, signal: AbortSignal): Promise<boolean> {
    const [scheme, salt = "", hash = ""] = stored.split(":");
    const actual = await this.#derive(password, salt, signal);
    return scheme === SCHEME && timingSafeEqual(actual, Buffer.from(hash, "base64"));
  }

  #derive(password: string, salt: string, signal: AbortSignal): Promise<Buffer> {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES)
      throw new EtcdError(Code.invalidArgument, `A password can have at most ${MAX_PASSWORD_BYTES} bytes.`);
    if (this.#queued >= MAX_QUEUED_PASSWORDS) throw etcdError("too many requests");
    this.#queued += 1;
    const derived = this.#last.then(() => derive(password, salt, signal)).finally(() => (this.#queued -= 1));
    this.#last = derived.catch(() => {});
    return derived;
  }
}

function derive(password: string, salt: string, signal: AbortSignal): Promise<Buffer> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    scrypt(password, salt, HASH_BYTES, COST, (error, hash) => (error === null ? resolve(hash) : reject(error)));
  });
}
