import { ETCD_PEER_PORT, ETCD_PORT } from "../base/defaults.ts";

export const DEFAULT_CLIENT_URL = `http://localhost:${ETCD_PORT}`;
export const DEFAULT_PEER_URL = `http://localhost:${ETCD_PEER_PORT}`;

/** The interval of progress notifications to an idle watch, as kubeadm sets it. etcd's own default is ten minutes. */
export const DEFAULT_PROGRESS_MS = 5_000;
/** The TTL of the lease that a lock gets if its client supplies no lease. That lease is never renewed. */
export const DEFAULT_LOCK_TTL_SECONDS = 60;
/** How long a login token lasts under `synod node`. A client whose token has expired logs in again. */
export const DEFAULT_TOKEN_TTL_SECONDS = 86_400;
/** How long a login token lasts under `synod etcd` if `--auth-token-ttl` is missing or 0. It is etcd's default. */
export const ETCD_TOKEN_TTL_SECONDS = 300;
