import { warningsAboutKeys } from "../../security/cluster-key/key-directory.ts";
import { LIMITS } from "../../base/limits.ts";
import { badRequest } from "../../base/input/checks.ts";
import { checkEtcdTls } from "./etcd-tls.ts";
import { PeerTls, type PeerTlsOptions } from "../peer-port/peer-tls.ts";
import { tlsPolicy } from "../../security/certificates/tls-policy.ts";
import { type LoginOptions, type Logins, readLogins } from "../users/login-options.ts";
import type { EtcdOptions } from "./etcd-endpoint.ts";
import type { MemberRules } from "../members/checks.ts";
import type { Recovery } from "./recover-once.ts";

export interface EtcdPluginOptions extends LoginOptions, EtcdOptions, MemberRules {
  /** The member runs as `synod etcd`, and follows etcd where `synod node` differs on purpose. */
  readonly asEtcd?: boolean;
  /** With `asEtcd`: certificates protect the traffic between members. */
  readonly peerTls?: PeerTlsOptions;
  /**
   * With `asEtcd`: the peers in `--initial-cluster`, which a member with data ignores. A second cluster may run there.
   */
  readonly ignoredPeers?: readonly string[];
  /** With `asEtcd`: turns the directory into a new cluster of one, unless the last start had this option too. */
  readonly forceNewCluster?: Recovery | undefined;
  /** With `asEtcd`: the URLs that this member publishes for its peers at its first start. */
  readonly peerUrls?: readonly string[];
  /**
   * etcd's `--initial-cluster-token`. Members bootstrap together only if their tokens match, so two new clusters cannot
   * mix.
   */
  readonly clusterToken?: string;
}

export interface EtcdSettings {
  /** The TLS settings for connections between members. Null unless they use peer certificates. */
  readonly peerTls: PeerTls | null;
  readonly logins: Logins;
  readonly warnings: readonly string[];
}

/** Validates the etcd options, and loads peer certificates and login settings. Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function readEtcdSettings(
  options: EtcdPluginOptions & { readonly keyDir?: string },
): Promise<EtcdSettings> {
  checkEtcdOptions(options);
  const peerTls = options.peerTls === undefined ? null : await PeerTls.read(options.peerTls, tlsPolicy(options));
  const peerKeys = [options.peerTls?.files?.key, options.peerTls?.clientFiles?.key];
  if (options.etcdListen === undefined && options.etcdRootPasswordFile !== undefined)
    throw badRequest("A root password protects only the etcd port, so it needs --etcd-listen.");
  const logins = await readLogins(options);
  const warnings = [...(await checkEtcdTls(options)), ...(await warningsAboutKeys([...peerKeys, options.etcdKeyFile]))];
  return { peerTls, logins, warnings };
}

/** The bounds of `--etcd-progress-ms`. They only catch a wrong unit, such as seconds. */
const MIN_PROGRESS_MS = 100;
const MAX_PROGRESS_MS = 3_600_000;

function checkEtcdOptions(options: EtcdOptions): void {
  const { etcdCertFile: cert, etcdKeyFile: key, etcdTrustedCaFile: ca, etcdProgressMs: progressMs } = options;
  if (options.etcdListen === undefined && (cert ?? key ?? ca ?? progressMs ?? options.etcdAdvertise) !== undefined)
    throw badRequest("The options for the etcd port need --etcd-listen.");
  if (progressMs !== undefined && (progressMs < MIN_PROGRESS_MS || progressMs > MAX_PROGRESS_MS))
    throw badRequest("--etcd-progress-ms must be from 100 ms to one hour.");
  for (const [flag, given, { value: highest }] of [
    ["--etcd-max-txn-ops", options.etcdMaxTxnOps, LIMITS.highestTxnOps],
    ["--etcd-max-request-bytes", options.etcdMaxRequestBytes, LIMITS.highestRequestBytes],
  ] as const) {
    if (given === undefined) continue;
    if (options.etcdListen === undefined) throw badRequest(`${flag} needs --etcd-listen.`);
    if (given < 1 || given > highest) throw badRequest(`${flag} must be from 1 to ${highest}.`);
  }
}
