import { badRequest } from "../../base/input/checks.ts";
import { BCRYPT_COST } from "../../store/etcd-users/password-hash.ts";
import { DEFAULT_TOKEN_TTL_SECONDS } from "../defaults.ts";
import { Passwords } from "./passwords.ts";
import { checkRootPassword, readRootPassword } from "./root-password.ts";
import { SimpleTokens, type Tokens } from "./tokens.ts";

/** The longest TTL of a token, which keeps its time of expiry a safe integer. */
const MAX_TTL_SECONDS = 2 ** 32;

export interface LoginOptions {
  /** As etcd's `--auth-token`: `simple`, or `jwt` with its fields. */
  readonly etcdAuthToken?: string;
  /** How long a simple token lasts after its last use, in seconds. */
  readonly etcdAuthTokenTtl?: number;
  readonly etcdBcryptCost?: number;
  /** The port serves nobody until authentication is enabled and root has this password. */
  readonly etcdRootPassword?: string;
  /** A file with root's password, which may change. It takes precedence over `etcdRootPassword`. */
  readonly etcdRootPasswordFile?: string;
}

/** How the users of one member log in. */
export interface Logins {
  readonly passwords: Passwords;
  readonly tokens: Tokens;
  /** Reads the password that root must have. Null if the member has no such setting. */
  readonly rootPassword: (() => Promise<string>) | null;
}

/**
 * Builds the settings for passwords and tokens. Throws `SYNOD_ERR_BAD_REQUEST`, but not for a bad root password file:
 * that only keeps the etcd port from serving until the file is fixed.
 */
export async function readLogins(options: LoginOptions): Promise<Logins> {
  const { etcdBcryptCost: cost = BCRYPT_COST.default } = options;
  if (cost < BCRYPT_COST.min || cost > BCRYPT_COST.max)
    throw badRequest(`The bcrypt cost must be from ${BCRYPT_COST.min} to ${BCRYPT_COST.max}.`);
  return { passwords: new Passwords(cost), tokens: await readTokens(options), rootPassword: rootPasswordOf(options) };
}

async function readTokens(options: LoginOptions): Promise<Tokens> {
  const { etcdAuthToken = "simple", etcdAuthTokenTtl: ttl = DEFAULT_TOKEN_TTL_SECONDS } = options;
  if (ttl < 1 || ttl > MAX_TTL_SECONDS)
    throw badRequest(`The TTL of tokens must be from 1 to ${MAX_TTL_SECONDS} seconds.`);
  if (etcdAuthToken === "simple") return new SimpleTokens(ttl * 1_000);
  const [kind, ...fields] = etcdAuthToken.split(",");
  if (kind !== "jwt") throw badRequest("The kind of token must be simple, or jwt with its fields.");
  const { readJwtOption } = await import("./jwt-option.ts");
  const { SignedTokens } = await import("./signed-tokens.ts");
  return new SignedTokens(await readJwtOption(fields));
}

function rootPasswordOf({ etcdRootPassword, etcdRootPasswordFile }: LoginOptions): Logins["rootPassword"] {
  if (etcdRootPasswordFile !== undefined) return () => readRootPassword(etcdRootPasswordFile);
  if (etcdRootPassword === undefined) return null;
  checkRootPassword(etcdRootPassword);
  return async () => etcdRootPassword;
}
