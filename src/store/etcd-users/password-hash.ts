import { LIMITS } from "../../base/limits.ts";

/** bcrypt's cost factor. Adding 1 doubles the work. The default is etcd's, with which a hash takes about 60 ms. */
export const BCRYPT_COST = { min: 4, default: 10, max: LIMITS.bcryptCost.value } as const;
const BCRYPT_HASH = /^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/;

/** Whether this is a bcrypt hash that a member can check in bounded time. */
export function isUsableHash(hash: string): boolean {
  const cost = Number(BCRYPT_HASH.exec(hash)?.[1]);
  return cost >= BCRYPT_COST.min && cost <= BCRYPT_COST.max;
}
