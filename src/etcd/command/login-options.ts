import type { NodeOptions } from "../../node/start.ts";
import { defined, type Given } from "./given.ts";

/** etcd's default. It also stands for 0. */
const TOKEN_TTL_SECONDS = 300;

export function loginOptions(given: Given): Partial<NodeOptions> {
  return defined({
    etcdAuthToken: given.text("auth-token"),
    etcdAuthTokenTtl: given.number("auth-token-ttl") || TOKEN_TTL_SECONDS,
    etcdBcryptCost: given.number("bcrypt-cost") || undefined,
    etcdRootPassword: given.text("root-password"),
    etcdRootPasswordFile: given.text("root-password-file"),
  });
}
