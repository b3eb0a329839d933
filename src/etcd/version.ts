/** The etcd release whose API we implement. Kubernetes and Patroni use it to decide which features to enable. */
export const ETCD_VERSION = "3.7.5";
/** That release reports this as the version of its cluster and its storage. */
export const ETCD_CLUSTER_VERSION = "3.7.0";
