import type { NodeOptions } from "../process/start-node.ts";
import { ETCD_TOKEN_TTL_SECONDS } from "../defaults.ts";
import { defined, type Given } from "./given.ts";

export function loginOptions(given: Given): Partial<NodeOptions> {
  return defined({
    etcdAuthToken: given.text("auth-token"),
    etcdAuthTokenTtl: given.number("auth-token-ttl") || ETCD_TOKEN_TTL_SECONDS,
    etcdBcryptCost: given.number("bcrypt-cost") || undefined,
    etcdRootPassword: given.text("root-password"),
    etcdRootPasswordFile: given.text("root-password-file"),
  });
}
