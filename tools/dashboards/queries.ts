export interface Query {
  readonly expr: string;
  readonly legend: string;
}

/** Selects the series of the chosen cluster. */
export const OF = 'namespace="$namespace", app_kubernetes_io_instance="$cluster"';
/** Selects what the controller reports about that cluster. */
export const OF_RESOURCE = 'paxos_namespace="$namespace", paxos_cluster="$cluster"';

/** Sets a label. With `from`, it does so only where that label has a value, for which `$1` stands. */
export const labelled = (series: string, label: string, text: string, from = ""): string =>
  `label_replace(${series}, "${label}", "${text}", "${from}", "${from && "(.+)"}")`;

export const CLUSTER_VARIABLES = [
  { name: "namespace", label: "Namespace", query: "label_values(synod_is_leader, namespace)" },
  {
    name: "cluster",
    label: "Cluster",
    query: 'label_values(synod_is_leader{namespace="$namespace"}, app_kubernetes_io_instance)',
  },
];

/** Keeps one series of a pod that several jobs scrape, so that a sum counts it once. */
const once = (series: string): string => `max without (job, service, endpoint, container) (${series})`;

export const rate = (metric: string, labels = OF): string => once(`rate(${metric}{${labels}}[$__rate_interval])`);

export const WRITES = `sum(${rate("synod_commands_total", `${OF}, kind=~"put|delete|transaction"`)})`;

/**
 * The growth of a counter in each step of a chart, as a whole number. Prometheus' `increase` gives fractions, and
 * misses what a new pod has counted before its first scrape.
 */
export function counted(metric: string, labels = OF): string {
  const now = `last_over_time(${metric}{${labels}}[$__interval])`;
  const before = `last_over_time(${metric}{${labels}}[5m] offset $__interval)`;
  const isNew = `last_over_time(process_start_time_seconds{${labels}}[$__interval]) > time() - $__interval_ms / 1000 - 300`;
  // Some series appear only with their first event.
  const isKnown = `last_over_time(process_start_time_seconds{${labels}}[5m] offset $__interval)`;
  return `(${now} - ${before} >= 0 or ${now} and on (instance) (${isNew} or ${isKnown}))`;
}

/** Like `counted`, by a label. The legend names only what has happened. */
export function incidents(metric: string, by: string, labels = OF): Query {
  const none = labelled(`0 * group(${metric}{${labels}})`, by, "none");
  return { expr: `sum by (${by}) (${counted(metric, labels)}) > 0 or ${none}`, legend: `{{${by}}}` };
}

/** A cluster that is installed again under the same name has a new id, and counts from zero. */
export const elections = (extreme: "min" | "max", range: string): string =>
  `${extreme} by (cluster_id) (${extreme}_over_time(synod_leader_changes_total{${OF}}${range}))`;

export const ELECTION_ANNOTATIONS = {
  name: "Election",
  expr: `${elections("max", "[$__interval]")} > ${elections("max", "[1h] offset $__interval")}`,
  text: "A leader was elected.",
};
