import { LIMITS } from "../../base/limits.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { RequestOptions } from "../request-limits.ts";
import { defined, type Given } from "./given.ts";

/** People set these limits generously, just in case. So a member starts with a higher one, and says what it allows. */
export function requestOptions(given: Given): RequestOptions {
  const atMost = (name: "max-txn-ops" | "max-request-bytes", highest: number): number | undefined => {
    const wanted = given.number(name);
    if (wanted !== undefined && wanted < 1) throw badRequest(`--${name} must be at least 1.`);
    if (wanted === undefined || wanted <= highest) return wanted;
    given.warnings.push(`--${name} is lowered to ${highest}. A larger request would hold up all other clients.`);
    return highest;
  };
  const etcdMaxRequestBytes = atMost("max-request-bytes", LIMITS.highestRequestBytes.value);
  if ((etcdMaxRequestBytes ?? 0) > LIMITS.valueBytes.value)
    given.warnings.push("--max-request-bytes allows larger transactions, but one value has at most 1.5 MiB.");
  return defined({ etcdMaxTxnOps: atMost("max-txn-ops", LIMITS.highestTxnOps.value), etcdMaxRequestBytes });
}
