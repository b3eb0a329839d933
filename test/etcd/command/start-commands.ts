// How other projects start etcd. Only the directories, names and addresses differ from theirs.

export const MILVUS = `ETCD_AUTO_COMPACTION_MODE=revision ETCD_AUTO_COMPACTION_RETENTION=1000
  ETCD_QUOTA_BACKEND_BYTES=4294967296 ETCD_SNAPSHOT_COUNT=50000
  etcd -advertise-client-urls=http://127.0.0.1:2379 -listen-client-urls http://0.0.0.0:2379 --data-dir data`;

export const APISIX = `ETCD_ENABLE_V2=true ALLOW_NONE_AUTHENTICATION=yes ETCD_ADVERTISE_CLIENT_URLS=http://etcd1:2379
  ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 etcd`;

export const patroni = (n: number): string => `ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
  ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
  ETCD_INITIAL_CLUSTER=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  ETCD_INITIAL_CLUSTER_STATE=new ETCD_INITIAL_CLUSTER_TOKEN=tutorial ETCD_UNSUPPORTED_ARCH=arm64
  etcd --name etcd${n} --initial-advertise-peer-urls http://etcd${n}:2380`;

export const RELEASE_NOTES = `etcd --name s1 --data-dir data --listen-client-urls http://0.0.0.0:2379
  --advertise-client-urls http://0.0.0.0:2379 --listen-peer-urls http://0.0.0.0:2380
  --initial-advertise-peer-urls http://0.0.0.0:2380 --initial-cluster s1=http://0.0.0.0:2380
  --initial-cluster-token tkn --initial-cluster-state new --log-level info --logger zap --log-outputs stderr`;

/** The advertised address is the host's, which the container cannot reach here. */
export const CONTAINER_GUIDE = `etcd --data-dir=data --name node1 --initial-advertise-peer-urls http://192.168.1.21:2380
  --listen-peer-urls http://0.0.0.0:2380 --advertise-client-urls http://192.168.1.21:2379
  --listen-client-urls http://0.0.0.0:2379 --initial-cluster node1=http://192.168.1.21:2380`;

export const clusteringGuide = (n: number): string => `etcd --name infra${n}
  --initial-advertise-peer-urls http://10.0.1.${n}:2380 --listen-peer-urls http://10.0.1.${n}:2380
  --listen-client-urls http://10.0.1.${n}:2379,http://127.0.0.1:2379 --advertise-client-urls http://10.0.1.${n}:2379
  --initial-cluster-token etcd-cluster-1 --initial-cluster-state new
  --initial-cluster infra1=http://10.0.1.1:2380,infra2=http://10.0.1.2:2380,infra3=http://10.0.1.3:2380`;

export const KUBEADM = `etcd --advertise-client-urls=https://10.0.1.1:2379 --cert-file=tls.crt --client-cert-auth=true
  --data-dir=data --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://10.0.1.1:2380
  --initial-cluster=etcd1=https://10.0.1.1:2380 --key-file=tls.key
  --listen-client-urls=https://127.0.0.1:2379,https://10.0.1.1:2379 --listen-metrics-urls=http://127.0.0.1:2381
  --listen-peer-urls=https://10.0.1.1:2380 --name=etcd1 --peer-cert-file=tls.crt --peer-client-cert-auth=true
  --peer-key-file=tls.key --peer-trusted-ca-file=tls.crt --snapshot-count=10000 --trusted-ca-file=tls.crt
  --watch-progress-notify-interval=5s`;

export const K3S_FILE = `
name: etcd1-5f3a9c1e
data-dir: data
advertise-client-urls: https://10.0.1.1:2379
initial-advertise-peer-urls: https://10.0.1.1:2380
initial-cluster: etcd1-5f3a9c1e=https://10.0.1.1:2380
initial-cluster-state: new
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://10.0.1.1:2379
listen-metrics-urls: http://127.0.0.1:2381
listen-peer-urls: https://127.0.0.1:2380,https://10.0.1.1:2380
client-transport-security: { cert-file: tls.crt, key-file: tls.key, client-cert-auth: true, trusted-ca-file: tls.crt }
peer-transport-security: { cert-file: tls.crt, key-file: tls.key, client-cert-auth: true, trusted-ca-file: tls.crt }
socket-options: { reuse-address: true, reuse-port: true }
election-timeout: 5000
heartbeat-interval: 500
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
log-outputs: [stderr]
logger: zap
snapshot-count: 10000
`;

/** The oddities of etcd's sample file: empty keys, removed options, and TLS settings without TLS. */
export const SAMPLE_FILE = `
data-dir:
initial-cluster:
discovery:
discovery-fallback: proxy
quota-backend-bytes: 0
strict-reconfig-check: false
enable-pprof: true
proxy: "off"
proxy-failure-wait: 5000
client-transport-security: { cert-file: , client-cert-auth: false, auto-tls: false }
peer-transport-security: { cert-file: , client-cert-auth: false, auto-tls: false, allowed-cn: }
self-signed-cert-validity: 1
log-level: debug
force-new-cluster: false
auto-compaction-retention: "1"
cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
tls-min-version: TLS1.2
tls-max-version: TLS1.3
`;
