import { dashboard } from "./dashboard.ts";
import { bars, figure, heat, lines, nameplate, states, table } from "./panel.ts";
import { counted, rate } from "./queries.ts";

/** Selects the series of the controllers in the chosen namespace, which need not be that of a cluster. */
const OF = 'namespace="$controller"';

const duration = (q: number): string =>
  `histogram_quantile(${q}, sum by (le) (${rate("synod_controller_reconcile_seconds_bucket", OF)}))`;
/** Restricts a metric that every Node.js process exports to controllers. */
const ofControllers = (series: string): string =>
  `${series} and on (namespace, pod) synod_controller_lease_held{${OF}}`;

const YES_NO = [
  { value: 0, text: "no", color: "transparent" },
  { value: 1, text: "yes", color: "green" },
];

const overview = {
  title: "Overview",
  height: 4,
  width: 6,
  panels: [
    nameplate(
      "Active controller",
      `topk(1, max by (pod) (timestamp(synod_controller_lease_held{${OF}}) and synod_controller_lease_held{${OF}} == 1))`,
      { description: "The controller that holds the Lease." },
    ),
    figure(
      "Clusters",
      { expr: `max(synod_controller_clusters{${OF}})`, legend: "clusters" },
      { description: "PaxosClusters that it manages." },
    ),
    figure(
      "Queued clusters",
      { expr: `max(synod_controller_queue_depth{${OF}})`, legend: "waiting" },
      { description: "Clusters waiting to be reconciled." },
    ),
    figure(
      "Followed members",
      { expr: `max(synod_controller_event_streams{${OF}})`, legend: "streams" },
      { description: "Members whose event streams are connected. They report new leaders." },
    ),
  ],
};

const work = {
  title: "Reconciliation",
  height: 8,
  width: 12,
  panels: [
    states(
      "Active controller over time",
      [{ expr: `max by (pod) (synod_controller_lease_held{${OF}})`, legend: "{{pod}}" }],
      YES_NO,
      { description: "Which controller held the Lease at what time." },
    ),
    lines(
      "Queue",
      [
        { expr: `max by (pod) (synod_controller_queue_depth{${OF}})`, legend: "{{pod}} waiting" },
        { expr: `max by (pod) (synod_controller_working{${OF}})`, legend: "{{pod}} in progress" },
      ],
      { description: "Clusters that are waiting or being reconciled." },
    ),
    lines(
      "Reconciliations",
      [{ expr: `sum by (outcome) (${rate("synod_controller_reconciles_total", OF)})`, legend: "{{outcome}}" }],
      { unit: "ops", description: "By outcome." },
    ),
    bars(
      "Errors",
      [{ expr: `sum by (where) (${counted("synod_controller_errors_total", OF)})`, legend: "{{where}}" }],
      {
        description: "By component.",
      },
    ),
    bars(
      "Actions",
      [
        {
          expr: `sum by (action, outcome) (${counted("synod_controller_actions_total", OF)})`,
          legend: "{{action}} {{outcome}}",
        },
      ],
      { description: "Changes to clusters and their objects. A healthy cluster needs none." },
    ),
    lines("Event streams", [{ expr: `max by (pod) (synod_controller_event_streams{${OF}})`, legend: "{{pod}}" }], {
      description: "Connected event streams of members.",
    }),
    lines(
      "Requests to the API server",
      [
        {
          expr: `sum by (verb, kind) (${rate("synod_controller_api_requests_total", OF)})`,
          legend: "{{verb}} {{kind}}",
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
      `sum by (le) (${rate("synod_controller_reconcile_seconds_bucket", OF)})`,
      {
        description: "Reconciliations per second, by duration.",
      },
    ),
  ],
};

const clusters = {
  title: "Clusters",
  height: 8,
  width: 8,
  panels: [
    table(
      "Members",
      `max by (paxos_namespace, paxos_cluster) (synod_controller_members_ready{${OF}})`,
      ["paxos_namespace", "paxos_cluster", "Value"],
      { description: "Current number of ready members of each cluster." },
    ),
    lines(
      "Missing members",
      [
        {
          expr: `max by (paxos_namespace, paxos_cluster) (synod_controller_members_desired{${OF}}) - max by (paxos_namespace, paxos_cluster) (synod_controller_members_ready{${OF}})`,
          legend: "{{paxos_namespace}}/{{paxos_cluster}}",
        },
      ],
      { description: "Members that are requested but not ready." },
    ),
    table(
      "Last backup",
      `max by (paxos_namespace, paxos_cluster) (synod_controller_last_backup_timestamp_seconds{${OF}}) * 1000`,
      ["paxos_namespace", "paxos_cluster", "Value"],
      { description: "When the last scheduled backup of each cluster succeeded.", unit: "dateTimeAsIso" },
      [{ value: 0, text: "never", color: "red" }],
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
  sections: [overview, work, clusters, processes],
});
