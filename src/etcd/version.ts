/** The etcd release whose API we implement. Kubernetes and Patroni use it to decide which features to enable. */
export const ETCD_VERSION = "3.7.5";
/** The cluster version and storage version that etcd reports in the release `ETCD_VERSION`. */
export const ETCD_CLUSTER_VERSION = "3.7.0";
