import { createHmac, randomBytes } from "node:crypto";
import { limitReached } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { BCRYPT_COST, isUsableHash } from "../../store/etcd-users/password-hash.ts";
import { Code } from "../../net/grpc/call.ts";
import { EtcdError } from "../errors.ts";
import { type Asker, ThreadPoolQueue } from "./thread-pool-queue.ts";

/** The maximum length of a new password, because bcrypt ignores any bytes beyond it. */
export const MAX_NEW_PASSWORD_BYTES = LIMITS.newPasswordBytes.value;
export const MAX_QUEUED_PASSWORDS = LIMITS.waitingPasswords.value;
const MAX_BYTES = { passwordBytes: LIMITS.passwordBytes.value, newPasswordBytes: MAX_NEW_PASSWORD_BYTES };
const MAX_PROVEN = 1_024;

/**
 * Hashes passwords as etcd does, so that they move with snapshots in both directions. Rejects like
 * `ThreadPoolQueue.run`.
 */
export class Passwords {
  readonly #cost: number;
  readonly #queue = new ThreadPoolQueue(MAX_QUEUED_PASSWORDS, "waitingPasswords");
  /** Keyed digests of passwords that matched. Hundreds of clients with one password cost one bcrypt. */
  readonly #proven = new Set<string>();
  readonly #key = randomBytes(32);

  constructor(cost: number = BCRYPT_COST.default) {
    this.#cost = cost;
  }

  async hash(password: string, asker: Asker): Promise<string> {
    const bytes = toBytes(password, "newPasswordBytes");
    return this.#queue.run(asker, () => this.#hash(bytes));
  }

  /** An empty `stored` matches nothing but takes just as long, so timing does not reveal which users exist. */
  async matches(password: string, stored: string, asker: Asker): Promise<boolean> {
    // Truncate the password to the length that bcrypt reads, because old releases of etcd accepted longer ones.
    const bytes = toBytes(password, "passwordBytes").subarray(0, MAX_NEW_PASSWORD_BYTES);
    // Queue the check even if the password is cached in `#proven`. If cache hits were answered at once, an attacker
    // could test a guess without waiting for bcrypt.
    return this.#queue.run(asker, () =>
      isUsableHash(stored) ? this.#compare(bytes, stored) : this.#hash(bytes).then(() => false),
    );
  }

  async #hash(password: Buffer): Promise<string> {
    const { default: bcrypt } = await import("bcrypt");
    return bcrypt.hash(password, this.#cost);
  }

  async #compare(password: Buffer, stored: string): Promise<boolean> {
    const digest = createHmac("sha256", this.#key).update(stored).update(password).digest("base64");
    if (this.#proven.has(digest)) return true;
    const { default: bcrypt } = await import("bcrypt");
    // Rewrite the hash prefix `$2y$` to the equivalent `$2b$`, because the bcrypt package does not know `$2y$`.
    if (!(await bcrypt.compare(password, stored.replace("2y$", "2b$")))) return false;
    if (this.#proven.size === MAX_PROVEN) this.#proven.clear();
    this.#proven.add(digest);
    return true;
  }
}

function toBytes(password: string, name: keyof typeof MAX_BYTES): Buffer {
  const limit = MAX_BYTES[name];
  if (Buffer.byteLength(password) <= limit) return Buffer.from(password);
  limitReached(name);
  throw new EtcdError(Code.invalidArgument, `A password can have at most ${limit} bytes.`);
}
