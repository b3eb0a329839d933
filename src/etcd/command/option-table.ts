import { DEFAULT_CLIENT_URL, DEFAULT_PEER_URL } from "../defaults.ts";
import { type EtcdOption, honoured, needless, refused } from "./option.ts";

const NO_BOLT = "synod has no bbolt database.";
const OWN_LOG = "synod takes snapshots and trims its log by size.";
const OWN_LINKS = "Timeouts between members follow the measured round trips.";
const OWN_CHECKS = "Members always verify checksums and compare their states.";
const OWN_PACE = "synod paces compactions by itself.";
const NO_DISCOVERY = "synod has no discovery. List all members in --initial-cluster.";
const NO_SELF_CALLS = "The gateway runs inside the member, so it needs no certificate of its own.";
const NO_TRACES = "synod sends no traces.";
const IN_METRICS = "The metrics show slow requests.";
const NO_V2 = "synod has no v2 API, like etcd since 3.6.";

/** Every option of `synod etcd`. The parsers, the help and the reference all read this table. */
export const OPTIONS = {
  "config-file": honoured("text", "A YAML file with options. As in etcd, it replaces all flags and variables."),
  version: honoured("boolean", "Prints the version of etcd's API, and synod's own."),
  name: honoured("text", "The name of the member. Default: default."),
  "data-dir": honoured("text", "The data directory. Default: NAME.etcd."),
  "wal-dir": needless("text", "The WAL stays in the data directory."),
  "heartbeat-interval": honoured("integer", "The interval of heartbeats in milliseconds. Default: 80."),
  "election-timeout": honoured("integer", "The least silence before an election in milliseconds. Default: 400."),
  "initial-election-tick-advance": needless("boolean", "synod chooses the time of its first election."),
  "pre-vote": needless("boolean", "A member always asks its peers before it starts an election."),
  "feature-gates": needless(
    "text",
    "synod has no gates. Even with SetMemberLocalAddr, the routes choose its source address.",
  ),

  // Bootstrap
  "initial-cluster": honoured("text", "All members, as NAME=URL. Default: only this one."),
  "initial-advertise-peer-urls": honoured("text", "Where peers reach this member."),
  "initial-cluster-token": honoured("text", "Members bootstrap a cluster only if their tokens are equal."),

  // Changes of members
  "initial-cluster-state": honoured(["new", "existing"], "With existing, the member never bootstraps a cluster."),
  "strict-reconfig-check": honoured("boolean", "Refuses changes of members that risk the quorum. Default: true."),
  "max-learners": honoured("integer", "The most learners that clients may add. Default: 1."),

  // The client ports
  "listen-client-urls": honoured("text", `Where to serve clients. Default: ${DEFAULT_CLIENT_URL}.`),
  "advertise-client-urls": honoured("text", "The client URLs in the member list."),
  "listen-client-http-urls": honoured("text", "Where to serve the gateway. The client URLs then serve only gRPC."),
  "listen-metrics-urls": honoured("text", "More URLs that serve only metrics and health."),
  "enable-grpc-gateway": honoured("boolean", "Serves the API as JSON too. Default: true."),
  "max-concurrent-streams": honoured(
    "integer",
    "The most open calls on a connection. Default and maximum: 4,096 with 512 MiB, up to 16,384 with more.",
  ),
  "grpc-keepalive-min-time": needless("duration", "synod does not punish clients for pings."),
  "grpc-keepalive-interval": needless("duration", "A client gets a ping after 30 s of silence."),
  "grpc-keepalive-timeout": needless("duration", "A client has 30 s to answer a ping."),
  "socket-reuse-port": needless("boolean", "Only one process can use the data directory, so no other needs the port."),
  "socket-reuse-address": needless("boolean", "SO_REUSEADDR is always set."),
  "cert-file": honoured("text", "The certificate for https client URLs."),
  "key-file": honoured("text", "The private key of that certificate."),
  "trusted-ca-file": honoured("text", "Clients need a certificate from a CA in this file."),
  "client-cert-auth": honoured("boolean", "The common name in a client's certificate counts as its user."),
  "client-cert-file": needless("text", NO_SELF_CALLS),
  "client-key-file": needless("text", NO_SELF_CALLS),
  "client-crl-file": honoured("text", "Refuses new connections with the certificates that this list revokes."),
  "client-cert-allowed-hostname": honoured("text", "A client's certificate must be valid for one of these names."),
  "auto-tls": honoured("boolean", "Without --cert-file, makes a self-signed certificate in the data directory."),
  cors: honoured("text", "The origins of web pages that may use the gateway, or `*`. Default: none."),
  "host-whitelist": honoured("text", "The host names that HTTP requests without TLS may use. Default: all."),

  // TLS on all ports
  "self-signed-cert-validity": honoured("integer", "The lifetime of self-signed certificates in years. Default: 100."),
  "cipher-suites": honoured("text", "The cipher suites for TLS 1.2. RC4 and 3DES are never offered."),
  "tls-min-version": honoured("text", "TLS1.2 or TLS1.3. Default: TLS1.2."),
  "tls-max-version": honoured("text", "TLS1.2 or TLS1.3. Default: TLS1.3."),

  // The peer port
  "listen-peer-urls": honoured("text", `Where to listen for peers. Default: ${DEFAULT_PEER_URL}.`),
  "peer-cert-file": honoured("text", "The certificate for https peer URLs. The member picks up renewed files."),
  "peer-key-file": honoured("text", "The private key of that certificate."),
  "peer-trusted-ca-file": honoured("text", "Peers need a certificate from a CA in this file."),
  "peer-client-cert-auth": honoured("boolean", "Peers need a certificate. As in etcd, a trusted CA implies this."),
  "peer-client-cert-file": honoured("text", "Another certificate, with which the member dials its peers."),
  "peer-client-key-file": honoured("text", "The private key of that certificate."),
  "peer-cert-allowed-cn": honoured("text", "The certificate of a peer needs one of these common names."),
  "peer-cert-allowed-hostname": honoured("text", "The certificate of a peer must name one of these hosts."),
  "peer-auto-tls": honoured("boolean", "Encrypts with a new certificate at each start, and verifies no peer."),
  "peer-crl-file": honoured("text", "Refuses peers whose certificates this list revokes."),
  "peer-skip-client-san-verification": honoured(
    "boolean",
    "A peer may dial from an address that its certificate lacks.",
  ),
  "raft-read-timeout": needless("duration", OWN_LINKS),
  "raft-write-timeout": needless("duration", OWN_LINKS),

  // Users
  "auth-token": honoured("text", "The kind of token: simple, or jwt with sign-method, pub-key, priv-key and ttl."),
  "auth-token-ttl": honoured("integer", "How many seconds a simple token lasts after its last use. Default: 300."),
  "bcrypt-cost": honoured("integer", "The cost of new password hashes, from 4 to 14. Default: 10."),

  // Requests
  "max-txn-ops": honoured("integer", "The most operations in a transaction, up to 10,240. Default: 128."),
  "max-request-bytes": honoured("integer", "The largest request, up to 4 MiB. One value has at most 1.5 MiB."),

  // Memory
  "quota-backend-bytes": honoured(
    "integer",
    "Keys and history beyond it raise NOSPACE. Default: only memory limits them.",
  ),

  // History
  "auto-compaction-mode": honoured(["periodic", "revision"], "Whether the retention is a time or counts revisions."),
  "auto-compaction-retention": honoured("text", "How much history to keep. Default: all that fits in memory."),
  "compaction-batch-limit": needless("integer", OWN_PACE),
  "compaction-sleep-interval": needless("duration", OWN_PACE),
  "watch-progress-notify-interval": honoured("duration", "How often idle watches hear of progress. Default: 10m."),

  // Storage
  "snapshot-count": needless("integer", OWN_LOG),
  "snapshot-catchup-entries": needless("integer", OWN_LOG),
  "max-snapshots": needless("integer", OWN_LOG),
  "max-wals": needless("integer", OWN_LOG),
  "memory-mlock": needless("boolean", NO_BOLT),
  "backend-bbolt-freelist-type": needless("text", NO_BOLT),
  "backend-batch-interval": needless("duration", NO_BOLT),
  "backend-batch-limit": needless("integer", NO_BOLT),
  "bootstrap-defrag-threshold-megabytes": needless("integer", NO_BOLT),
  "corrupt-check-time": needless("duration", OWN_CHECKS),
  "compact-hash-check-time": needless("duration", OWN_CHECKS),
  "downgrade-check-time": needless("duration", "synod does not use etcd's downgrades."),
  "v2-deprecation": needless("text", NO_V2),
  "unsafe-no-fsync": needless("boolean", "synod always syncs a write before it answers."),
  "force-new-cluster": honoured(
    "boolean",
    "Makes this member a new cluster of one, unless its last start had the flag too.",
  ),

  // Logs, metrics and traces
  "log-level": honoured(["debug", "info", "warn", "error", "panic", "fatal"], "The least level that is logged."),
  "log-outputs": honoured("text", "A list of stdout, stderr and files. Default: stderr."),
  logger: needless("text", "The log always has one JSON object on each line."),
  "log-format": needless(["json", "console"], "The log always has one JSON object on each line."),
  "enable-log-rotation": refused("boolean", "synod does not rotate logs. Use logrotate with copytruncate."),
  "log-rotation-config-json": needless("text", "synod does not rotate logs."),
  "warning-apply-duration": needless("duration", IN_METRICS),
  "warning-unary-request-duration": needless("duration", IN_METRICS),
  metrics: needless("text", "synod always serves all of its metrics."),
  "enable-pprof": needless("boolean", "pprof works only for Go programs."),
  "enable-distributed-tracing": needless("boolean", NO_TRACES),
  "distributed-tracing-address": needless("text", NO_TRACES),
  "distributed-tracing-service-name": needless("text", NO_TRACES),
  "distributed-tracing-instance-id": needless("text", NO_TRACES),
  "distributed-tracing-sampling-rate": needless("integer", NO_TRACES),

  // Discovery
  "discovery-srv": refused("text", NO_DISCOVERY),
  "discovery-srv-name": refused("text", NO_DISCOVERY),
  "discovery-endpoints": refused("text", NO_DISCOVERY),
  "discovery-token": refused("text", NO_DISCOVERY),
  "discovery-cert": refused("text", NO_DISCOVERY),
  "discovery-key": refused("text", NO_DISCOVERY),
  "discovery-cacert": refused("text", NO_DISCOVERY),
  "discovery-user": refused("text", NO_DISCOVERY),
  "discovery-password": refused("text", NO_DISCOVERY),
  "discovery-insecure-transport": refused("boolean", NO_DISCOVERY, ["true"]),
  "discovery-insecure-skip-tls-verify": refused("boolean", NO_DISCOVERY),
  "discovery-request-timeout": refused("duration", NO_DISCOVERY),
  "discovery-dial-timeout": refused("duration", NO_DISCOVERY),
  "discovery-keepalive-time": refused("duration", NO_DISCOVERY),
  "discovery-keepalive-timeout": refused("duration", NO_DISCOVERY),
  discovery: refused("text", NO_DISCOVERY),
  "discovery-proxy": refused("text", NO_DISCOVERY),
  // Ignored instead of refused, because etcd's sample configuration file sets it without using discovery.
  "discovery-fallback": needless("text", NO_DISCOVERY),

  // Only in older releases of etcd
  "enable-v2": needless("boolean", NO_V2),
  "experimental-enable-v2v3": needless("text", NO_V2),
  proxy: refused("text", NO_V2, ["off"]),
  "experimental-initial-corrupt-check": needless("boolean", OWN_CHECKS),
  "experimental-compact-hash-check-enabled": needless("boolean", OWN_CHECKS),
  "experimental-enable-lease-checkpoint": needless("boolean", "A new leader never restarts the TTL of leases."),
  "experimental-enable-lease-checkpoint-persist": needless("boolean", "A new leader never restarts the TTL of leases."),
  "experimental-stop-grpc-service-on-defrag": needless("boolean", NO_BOLT),
  "experimental-txn-mode-write-with-shared-buffer": needless("boolean", NO_BOLT),

  // Not in etcd
  "memory-mib": honoured("integer", "The memory of the process, as for synod node. etcd lacks this flag."),
  "root-password": honoured("text", "Enables authentication with this password for root. From Bitnami's image."),
  "root-password-file": honoured("text", "The same, from a file that may change. From Bitnami's image."),
} satisfies Record<string, EtcdOption>;

export type OptionName = keyof typeof OPTIONS;
