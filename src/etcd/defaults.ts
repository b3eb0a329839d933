import { ETCD_PEER_PORT, ETCD_PORT } from "../base/defaults.ts";

export const DEFAULT_CLIENT_URL = `http://localhost:${ETCD_PORT}`;
export const DEFAULT_PEER_URL = `http://localhost:${ETCD_PEER_PORT}`;

/** Between two notifications to an idle watch, as kubeadm configures it. etcd's own default is ten minutes. */
export const DEFAULT_PROGRESS_MS = 5_000;
/** For the lease of a caller that supplies none. That lease is never renewed. */
export const DEFAULT_LOCK_TTL_SECONDS = 60;
/** A matter of security, not of speed. A client whose token has expired logs in again. */
export const DEFAULT_TOKEN_TTL_SECONDS = 86_400;
/** `synod etcd` has etcd's default instead. It also stands for 0. */
export const ETCD_TOKEN_TTL_SECONDS = 300;
