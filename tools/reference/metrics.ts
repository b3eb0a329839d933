import { bullets, code, page, prose } from "./markdown.ts";
import { etcdFamilies, exposedFamilies, type MetricFamily } from "./metric-families.ts";

const INTRODUCTION = `Each member serves Prometheus metrics at \`GET /metrics\` on its port (7400), even when it is alone
or fenced. The chart has [dashboards and alerts](../how-to/monitoring.md), with a [runbook](../runbooks/README.md) for
each alert.

Times are in seconds, and sizes in bytes. Members also serve the usual \`process_\` and \`nodejs_\` metrics of
prom-client, except for its samples of the event loop's lag.`;

const ETCD_NOTE = `The etcd port also serves these metrics, so that etcd's own alerts and dashboard work. \`To\` and
\`From\` hold the name of a peer. There is no \`etcd_disk_backend_commit_duration_seconds\`, because synod has no second
database beside its WAL.`;

/** A metric belongs to the first section that matches its name after `synod_`. */
const SECTIONS = [
  {
    title: "Is the cluster serving?",
    names: /^(live|ready|health|configuration|reachable|fenced|forked)/,
    note: "[Health](./health.md) lists the reasons why a member is not ready.",
  },
  {
    title: "Who leads, and does leadership change?",
    names: /^(is_leader|role|leader|election|write_pause|outage|stepdowns|prevotes|ballot)/,
  },
  {
    title: "How fast is it, and how busy?",
    names: /^(commit|commands|proposals|reads|watch|queue|limits|unchosen|chosen|applied|eventloop|cpu)/,
  },
  {
    title: "Are the members connected?",
    names: /^(peer|dropped)/,
    note: "`peer` is the name of another member. A member and its replacement with the same name count as one peer.",
  },
  { title: "Is the disk healthy?", names: /^(sync|unsynced|disk|wal|snapshot)/ },
  {
    title: "What is stored?",
    names: /^(keys|revision|state|sessions|lease|idempotency|client|current|history|compact|unarchived|archive)/,
    note: "[Memory](../explanation/memory.md) explains the quota.",
  },
  { title: "Are clients secure?", names: /^(plain|access|certificate|security)/ },
  {
    title: "What is the controller doing?",
    names: /^controller/,
    note: "Each replica of the controller reports its own numbers. Only the one that holds the Lease is active.",
  },
  { title: "Which version runs?", names: /_info$/ },
];

export async function metricsReference(): Promise<string> {
  const families = (await exposedFamilies()).filter(({ name }) => name.startsWith("synod_"));
  const groups = Map.groupBy(families, ({ name }) => {
    const section = SECTIONS.find(({ names }) => names.test(name.replace("synod_", "")));
    if (section === undefined) throw new Error(`${name} needs a section in tools/reference/metrics.ts.`);
    return section.title;
  });
  const sections = SECTIONS.flatMap(({ title, note = "" }) => [
    `## ${title}`,
    note,
    bullets((groups.get(title) ?? []).map(itemOf)),
  ]);
  sections.push("## Under etcd's names", ETCD_NOTE, bullets((await etcdFamilies()).map(itemOf)));
  return page("Metrics", "the help texts of the metrics", [INTRODUCTION, ...sections]);
}

function itemOf({ name, type, help, labels }: MetricFamily): string {
  const by = labels.size === 0 ? "" : `, by ${[...labels.keys()].map(code).join(", ")}`;
  // A label with a fixed set of values has a series for each from the start. Most limits get theirs later.
  const fixed = [...labels].filter(([label, values]) => values.size > 1 && label !== "limit");
  const lists = fixed.map(([label, values]) => `${code(label)} is one of ${[...values].map(code).join(", ")}.`);
  return [`${code(name)} (${type}${by}):`, prose(help), ...lists].join(" ");
}
