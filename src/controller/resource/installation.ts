/** The installer's settings. No PaxosCluster can change them. */
export interface Installation {
  /** The namespace of the controller's pods. */
  readonly namespace: string;
  readonly leaseNamespace: string;
  /** The privileges that any PaxosCluster may use, such as "extraVolumes.hostPath". */
  readonly allow: readonly string[];
  /** Further namespaces whose Prometheus may connect to the members. */
  readonly metricsNamespaces: readonly string[];
}
