import { randomBytes } from "node:crypto";
import type { PasswordRequest } from "../proto/auth.ts";
import type { CallContext } from "../call-context.ts";
import { AuthError } from "./auth-error.ts";
import { checkName } from "./changes.ts";
import { hashToken } from "./identity.ts";

const TOKEN_BYTES = 24;
/** A matter of security, not of speed. A client whose token has expired logs in again. */
const TOKEN_LIFETIME_MS = 24 * 60 * 60_000;

/** Exchanges a password for a token. The state rejects the login if the password changes during the check. */
export async function logIn({ name, password }: PasswordRequest, context: CallContext): Promise<object> {
  const { member } = context;
  checkName(name);
  await member.catchUp();
  const { users } = member.auth;
  if (!users.enabled) throw new AuthError("notEnabled");
  const caller = { user: name, revision: users.revision };
  const stored = users.user(name)?.passwordHash ?? "";
  if (!(await member.passwords.matches(password, stored, context))) throw new AuthError("wrongPassword");
  const token = randomBytes(TOKEN_BYTES).toString("base64url");
  const change = { kind: "logIn", tokenHash: hashToken(token), expiresAtMs: Date.now() + TOKEN_LIFETIME_MS } as const;
  await context.write({ type: "changeUsers", change }, caller);
  return { header: member.header(), token };
}
