import type { PasswordRequest } from "../proto/auth.ts";
import type { CallContext } from "../call-context.ts";
import { AuthError } from "./auth-error.ts";
import { checkName } from "./changes.ts";

/** Exchanges a password for a token. If the password changes during the check, the token never works. */
export async function logIn({ name, password }: PasswordRequest, context: CallContext): Promise<object> {
  const { member } = context;
  checkName(name);
  await member.catchUp();
  const { users } = member.auth;
  if (!users.enabled) throw new AuthError("notEnabled");
  const caller = { user: name, revision: users.revision };
  const stored = users.user(name)?.passwordHash ?? "";
  if (!(await member.passwords.matches(password, stored, context))) throw new AuthError("wrongPassword");
  // Strangers share little memory, and the next ones need it for their logins.
  context.call.account.admit(`user:${name}`);
  const token = await member.tokens.issue(caller, context);
  return { header: member.header(), token };
}
