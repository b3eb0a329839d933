// Locks through each system's HTTP API, with the same load generator.
import { randomUUID } from "node:crypto";
import type { LockLoad } from "../load/job.ts";
import { repeatedRate } from "../load/lock-load.ts";
import { base64, call } from "./etcd-http.ts";

/** Far above the length of a trial, so that nobody has to renew. */
const TTL_SECONDS = 600;

/** Prepares a contender, and returns the function with which it takes and releases its lock once. */
export type Contend = (url: string, name: string) => Promise<() => Promise<unknown>>;

export const SYNOD_HTTP: Contend = async (url, name) => async () => {
  const wanted = { name, id: randomUUID(), ttlMs: TTL_SECONDS * 1_000 };
  const { key, token } = await call<{ key: string; token: number }>(url, "/v1/locks/acquire", wanted);
  return call(url, "/v1/locks/release", { key, token });
};

/** As etcd's mutex does, each contender reuses one lease. */
export const ETCD_GATEWAY: Contend = async (url, name) => {
  const { ID: lease } = await call<{ ID: string }>(url, "/v3/lease/grant", { TTL: TTL_SECONDS });
  return async () => {
    const { key } = await call<{ key: string }>(url, "/v3/lock/lock", { name: base64(name), lease });
    return call(url, "/v3/lock/unlock", { key });
  };
};

/** Returns the locks taken per second. */
export async function lockOverHttp(urls: readonly string[], contend: Contend, load: LockLoad): Promise<number> {
  const contenders = Array.from({ length: load.contenders }, (_, index) =>
    contend(urls[index % urls.length] as string, `lock-${index % load.locks}`),
  );
  return repeatedRate(await Promise.all(contenders), load.durationMs);
}
