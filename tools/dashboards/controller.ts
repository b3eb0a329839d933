import { dashboard } from "./dashboard.ts";
import { badConditions, problem } from "./health.ts";
import { bars, figure, heat, lines, meter, nameplate, type State, states, steps, table } from "./panel.ts";
import { counted, incidents, labelled, rate } from "./queries.ts";

/** Selects the series of the controllers in the chosen namespace, which need not be that of a cluster. */
const OF = 'namespace="$controller"';

const duration = (q: number): string =>
  `histogram_quantile(${q}, sum by (le) (${rate("synod_controller_reconcile_duration_seconds_bucket", OF)}))`;
/** Restricts a metric that every Node.js process exports to controllers. */
const ofControllers = (series: string): string =>
  `${series} and on (namespace, pod) synod_controller_lease_held{${OF}}`;

const ROLES: readonly State[] = [
  { value: 0, text: "standby", means: "passive" },
  { value: 1, text: "active", means: "leader" },
];

const CLUSTER = "paxos_namespace, paxos_cluster";
const CLUSTER_COLUMNS = { paxos_namespace: "Namespace", paxos_cluster: "Cluster" };
/** Only the active controller knows the clusters. The zeros of a standby would look like health. */
const ACTIVE = `group(synod_controller_lease_held{${OF}} == 1)`;
const alerts = (labels: string): string => problem(`ALERTS{${labels}, alertstate="firing"}`, "$1", "alertname");
const OF_CLUSTERS = labelled(
  labelled(alerts('alertname=~"Synod.+"'), "paxos_namespace", "$1", "namespace"),
  "paxos_cluster",
  "$1",
  "app_kubernetes_io_instance",
);
const PROBLEMS = `${badConditions(OF)} or ${OF_CLUSTERS} and on (${CLUSTER}) synod_controller_members_desired{${OF}}`;
const NO_QUORUM = `synod_controller_condition{${OF}, type="Quorate", reason=~"NoQuorum"}`;

const overview = {
  height: 3,
  width: [9, 5, 5, 5],
  panels: [
    nameplate(
      "Active controller",
      `topk(1, max by (pod) (timestamp(synod_controller_lease_held{${OF}}) and synod_controller_lease_held{${OF}} == 1))`,
      `group(last_over_time(synod_controller_lease_held{${OF}}[1d]))`,
      { description: "The controller that holds the Lease." },
    ),
    figure(
      "Clusters",
      { expr: `max(synod_controller_clusters{${OF}}) and ${ACTIVE}`, legend: "clusters" },
      { description: "PaxosClusters that it manages." },
    ),
    meter(
      "Clusters with problems",
      { expr: `count(group by (${CLUSTER}) (${PROBLEMS})) or 0 * ${ACTIVE}`, legend: "clusters" },
      1,
      { description: "PaxosClusters that are degraded or not ready, or have an alert." },
    ),
    meter(
      "Clusters without a quorum",
      { expr: `count(group by (${CLUSTER}) (${NO_QUORUM})) or 0 * ${ACTIVE}`, legend: "clusters" },
      1,
      { description: "PaxosClusters that should run, and in which the controller finds no leader with a majority." },
      "failure",
    ),
  ],
};

const where = {
  height: 7,
  width: 12,
  panels: [
    steps(
      "Missing members",
      [
        {
          expr: `clamp_min(max by (${CLUSTER}) (synod_controller_members_desired{${OF}} - synod_controller_members_ready{${OF}}), 0) unless on (${CLUSTER}) last_over_time(synod_controller_condition{${OF}, reason="NotBootstrapped"}[30s]) or 0 * group by (${CLUSTER}) (synod_controller_members_desired{${OF}})`,
          legend: "{{paxos_namespace}}/{{paxos_cluster}}",
        },
      ],
      {
        means: "down",
        description: "Members that are requested but not ready. A cluster that is being created misses none.",
      },
    ),
    table(
      "Problems",
      `group by (${CLUSTER}, problem) (${[`${PROBLEMS} or ${alerts(`${OF}, alertname="SynodControllerDown"`)}`, problem(ACTIVE, "none found"), problem("vector(1)", "unknown: no active controller")].join(" or on () ")})`,
      { ...CLUSTER_COLUMNS, problem: "Problem" },
      { description: "Why each cluster is degraded or not ready. `kubectl describe synod` says more." },
    ),
  ],
};

const itself = {
  height: 6,
  width: 8,
  panels: [
    states(
      "Active controller over time",
      [{ expr: `max by (pod) (synod_controller_lease_held{${OF}})`, legend: "{{pod}}" }],
      ROLES,
      { description: "Which controller held the Lease at what time." },
    ),
    lines(
      "Reconciliations",
      [{ expr: `sum by (outcome) (${rate("synod_controller_reconciles_total", OF)})`, legend: "{{outcome}}" }],
      { unit: "ops", means: { failed: "failure" }, description: "By outcome." },
    ),
    bars("Errors", [incidents("synod_controller_errors_total", "source", OF)], {
      means: "failure",
      description: "By component.",
    }),
  ],
};

const work = {
  title: "Reconciliation",
  height: 8,
  width: 12,
  panels: [
    lines(
      "Queue",
      [
        { expr: `max(synod_controller_queue_depth{${OF}})`, legend: "waiting" },
        { expr: `max(synod_controller_reconciles_in_progress{${OF}})`, legend: "in progress" },
      ],
      { description: "Clusters that are waiting or being reconciled." },
    ),
    bars(
      "Actions",
      [
        {
          expr: `sum by (action, outcome) (${counted("synod_controller_actions_total", OF)})`,
          legend: "{{action}} {{outcome}}",
        },
      ],
      {
        means: { ".* failed": "failure" },
        description: "Changes to clusters and their objects. A healthy cluster needs none.",
      },
    ),
    lines("Event streams", [{ expr: `max by (pod) (synod_controller_event_streams{${OF}})`, legend: "{{pod}}" }], {
      description: "Connected event streams of members.",
    }),
    lines(
      "Requests to the API server",
      [
        {
          expr: `sum by (verb) (${rate("synod_controller_api_requests_total", OF)})`,
          legend: "{{verb}}",
        },
      ],
      {
        unit: "reqps",
        description: "A healthy cluster causes occasional reads. The only regular writes renew the Lease.",
      },
    ),
    lines(
      "Reconciliation time",
      [
        { expr: duration(0.5), legend: "median" },
        { expr: duration(0.99), legend: "99th percentile" },
      ],
      { unit: "s", description: "Time to observe a cluster, plan, act and write its status." },
    ),
    heat(
      "Distribution of reconciliation times",
      `sum by (le) (${rate("synod_controller_reconcile_duration_seconds_bucket", OF)})`,
      {
        description: "Reconciliations per second, by duration.",
      },
    ),
  ],
};

const clusters = {
  title: "Each cluster",
  height: 8,
  width: [8, 16],
  panels: [
    table(
      "Members",
      `max by (paxos_namespace, paxos_cluster) (synod_controller_members_ready{${OF}})`,
      { ...CLUSTER_COLUMNS, Value: "Ready" },
      { description: "Current number of ready members of each cluster." },
    ),
    table(
      "Conditions",
      `group by (${CLUSTER}, type, status, reason) (synod_controller_condition{${OF}})`,
      { ...CLUSTER_COLUMNS, type: "Condition", status: "Status", reason: "Reason" },
      { description: "The current conditions of each PaxosCluster." },
    ),
  ],
};

const processes = {
  title: "Processes",
  height: 8,
  width: 8,
  panels: [
    lines(
      "CPU",
      [
        {
          expr: ofControllers(`max by (namespace, pod) (${rate("process_cpu_seconds_total", OF)})`),
          legend: "{{pod}}",
        },
      ],
      { unit: "percentunit", description: "CPU cores used." },
    ),
    lines(
      "Memory",
      [{ expr: ofControllers(`max by (namespace, pod) (process_resident_memory_bytes{${OF}})`), legend: "{{pod}}" }],
      { unit: "bytes", description: "Resident memory." },
    ),
    lines(
      "Uptime",
      [
        {
          expr: ofControllers(`time() - max by (namespace, pod) (process_start_time_seconds{${OF}})`),
          legend: "{{pod}}",
        },
      ],
      { unit: "s", description: "Time since each process started." },
    ),
  ],
};

export const CONTROLLER_DASHBOARD = dashboard({
  uid: "synod-controller",
  title: "Synod / Controller",
  description: "The controller: its queue, reconciliations and errors, and the clusters it manages.",
  variables: [
    { name: "controller", label: "Namespace", query: "label_values(synod_controller_lease_held, namespace)" },
  ],
  annotations: [],
  sections: [overview, where, itself, work, clusters, processes],
});
