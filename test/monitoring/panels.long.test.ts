import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inTemporaryDirectory, run } from "../../tools/programs.ts";
import { findTool } from "../../tools/install/path.ts";
import { fill, queriesOf, readDashboard } from "../../tools/dashboards/read.ts";

const quorate = (status: string, reason: string): string =>
  `synod_controller_condition{type="Quorate", status="${status}", reason="${reason}"}`;
const HEALTHY = {
  'synod_ready{pod="a"}': "1 1 1",
  synod_reachable_voters: "3 3 3",
  synod_configuration_voters: "3 3 3",
  synod_configuration_quorum: "2 2 2",
  synod_leader_changes_total: "1 1 1",
};
const GONE = { 'synod_ready{pod="a"}': "1 stale" };
const SILENT = { ...GONE, 'up{pod="a"}': "1 0 0" };

const quorum = (name: string, series: object, value?: number) => ({
  name,
  panel: "Quorum over time",
  series,
  shows: value === undefined ? [] : { labels: "{}", value },
});
const problem = (where: string, text: string, series: object) => ({
  name: `says only "${text}" about ${where}`,
  panel: "Problems",
  series,
  shows: { labels: `{where="${where}", problem="${text}"}`, value: 1 },
});

const start = (pod: string): string => `synod_outage_start_timestamp_seconds{pod="${pod}", election="2"}`;
const end = (pod: string): string => `synod_outage_end_timestamp_seconds{pod="${pod}", election="2"}`;
const RESTARTED = {
  ...HEALTHY,
  'synod_write_pause_seconds{pod="a"}': "0.11x2",
  [start("new")]: "_ _ 70",
  [end("new")]: "_ _ 96",
};
const LATE = { ...RESTARTED, synod_leader_changes_total: "_ _ 2" };
/** Of the restarted members, Prometheus has so far scraped only one that took no part in the election. */
const UNTIMED = {
  ...HEALTHY,
  synod_leader_changes_total: "1 stale 2",
  'synod_write_pause_seconds{pod="a"}': "0.11x2",
  [start("old")]: "5 stale",
  'synod_is_leader{pod="old"}': "1",
};
const waited = (seconds: string): object => ({
  ...Object.fromEntries(Object.entries(HEALTHY).map(([name, values]) => [name, `${values}x43`])),
  'synod_write_pause_seconds{pod="a"}': seconds,
});
const pause = (name: string, series: object, value?: number) => ({
  ...quorum(name, series, value),
  panel: "Longest pause",
});

/** Real scrapes meet these moments only by chance. Each series has one value a minute, and the third one is current. */
const CASES: readonly { name: string; panel: string; series: object; shows: object; at?: string; interval?: string }[] =
  [
    quorum("is empty before the first scrape", {}),
    quorum("is empty after an uninstall", GONE),
    quorum("is empty if only Prometheus is cut off", { ...SILENT, [quorate("True", "AsExpected")]: "1 1 1" }),
    quorum("is empty if the controller is cut off too", { ...SILENT, [quorate("Unknown", "CannotTell")]: "1 1 1" }),
    quorum("is grey before the bootstrap", { ...SILENT, [quorate("False", "NotBootstrapped")]: "1 _ _" }, -1),
    quorum("is grey after a stop", { ...SILENT, synod_controller_members_desired: "3 0 0" }, -2),
    quorum("is red if all members are silent", SILENT, 0),
    quorum(
      "is red if the leader cannot commit",
      { ...HEALTHY, 'synod_ready{pod="a"}': "0 0 0", 'synod_health{pod="a",reason="cannotCommit"}': "1 1 1" },
      0,
    ),
    quorum("is red if all pods are gone", { [quorate("Unknown", "NoQuorum")]: "1 1 1" }, 0),
    { ...quorum("is empty while Prometheus may not have found the new pods", SILENT), interval: "2s", at: "4s" },
    {
      name: "is unknown if only its followers are scraped",
      panel: "Leader",
      series: HEALTHY,
      shows: { labels: '{pod="unknown"}', value: -1 },
    },
    pause("spans a restart of all members", RESTARTED, 26),
    pause(
      "leaves out the idle time before it",
      { ...RESTARTED, [start("new")]: "_ _ 1", [start("old")]: "0 60 stale" },
      36,
    ),
    pause("ends with the earliest report", { ...RESTARTED, [end("slow")]: "_ _ 110" }, 26),
    pause(
      "forgets what ended before the range",
      { ...RESTARTED, [start("new")]: "_ _ -900", [end("new")]: "_ _ -800" },
      0.11,
    ),
    ...[
      pause("counts a wait that a member still reports when the range begins", waited("7 7 7 0.1x42"), 7),
      pause("forgets a wait that no member reports in the range", waited("7 7 0.1x43"), 0.1),
    ].map((one) => ({ ...one, interval: "15s", at: "10m20s" })),
    pause("grows while all members are silent", { ...SILENT, [start("old")]: "5 stale" }, 115),
    pause("is unknown while nobody reports", { ...GONE, 'synod_write_pause_seconds{pod="a"}': "0.11 stale" }),
    pause("is unknown to a Prometheus that came late", LATE),
    pause("is unknown until a member reports the end of the outage", UNTIMED),
    { ...pause("is empty until a member reports the end of the outage", UNTIMED), panel: "Pauses" },
    { ...pause("is unknown to a Prometheus that came late", LATE), panel: "Elections" },
    { ...pause("is unknown without a leader", { synod_leader_changes_total: "1 stale" }), panel: "Elections" },
    { ...pause("shows an outage that Prometheus has missed", LATE, 26), panel: "Pauses" },
    problem("cluster", "unknown", {}),
    problem("cluster", "none found", { ...HEALTHY, 'synod_ready{pod="scaled away"}': "1 stale" }),
    problem("cluster", "stopped: spec.replicas is 0", { ...SILENT, synod_controller_members_desired: "3 0 0" }),
    problem("cluster", "BackupFailed", {
      ...HEALTHY,
      'synod_controller_condition{pod="controller", type="Degraded", status="True", reason="BackupFailed"}': "1 1 1",
    }),
    problem("a", "down", SILENT),
    problem("b", "down", { ...HEALTHY, 'synod_peer_link_up{pod="a", peer="b"}': "0 0 0" }),
    problem("b", "no link to a", { ...HEALTHY, 'synod_peer_link_up{pod="b", peer="a"}': "0 0 0" }),
    problem("a", "at the limit: files", { ...HEALTHY, 'synod_limits_reached_total{pod="a", limit="files"}': "_ _ 1" }),
    {
      ...problem("cluster", "none found", { ...HEALTHY, 'synod_limits_reached_total{limit="files"}': "7 stale 7 7" }),
      name: "does not repeat an old limit after a missed scrape",
      at: "3m",
    },
    problem("a", "SynodDiskFailing", {
      ...HEALTHY,
      'ALERTS{pod="a", alertname="SynodDiskFailing", alertstate="firing"}': "1 1 1",
    }),
    {
      name: "names the higher ballot if two members claim to lead",
      panel: "Leader",
      series: {
        'synod_is_leader{pod="a"}': "1 1 1",
        'synod_ballot_round{pod="a"}': "4 4 4",
        'synod_is_leader{pod="b"}': "0 0 1",
        'synod_ballot_round{pod="b"}': "4 4 5",
      },
      shows: { labels: '{pod="b"}', value: 5 },
    },
    {
      name: "is red if the links are open, but nobody has a leader",
      panel: "Quorum",
      series: {
        synod_reachable_voters: "3 3 3",
        synod_configuration_voters: "3 3 3",
        synod_configuration_quorum: "2 2 2",
        synod_leader_changes_total: "1 1 stale",
      },
      shows: { labels: "{}", value: 0 },
    },
    {
      name: "does not count a new installation as elections",
      panel: "Elections",
      series: {
        'synod_leader_changes_total{cluster_id="old"}': "40 40 stale",
        'synod_leader_changes_total{cluster_id="new"}': "_x9 1 3",
      },
      at: "10m",
      shows: { labels: "{}", value: 2 },
    },
    {
      name: "counts the first messages of a new pod, but not the past of an old one",
      panel: "Prepares, promises and rejections",
      series: {
        'synod_election_messages_total{instance="new"}': "_ _ 2",
        'process_start_time_seconds{instance="new"}': "_ _ 100",
        'synod_election_messages_total{instance="missed once"}': "30 stale 31",
        'synod_election_messages_total{instance="found late"}': "_ _ 500",
        'process_start_time_seconds{instance="found late"}': "_ _ -9000",
      },
      shows: { labels: "{}", value: 3 },
    },
  ];

const VARIABLES = {
  namespace: "",
  cluster: "",
  __range: "10m",
  __range_s: "600",
  __interval: "1m",
  __interval_ms: "60000",
};
const PROMTOOL = findTool("promtool");

it.skipIf(PROMTOOL === null).each(CASES)(
  "[needs promtool] $panel $name",
  ({ panel, series, shows, at = "2m", interval = "1m" }) =>
    inTemporaryDirectory(async (directory) => {
      const query = queriesOf(readDashboard("synod-elections.json")).find(({ title }) => title === panel);
      const test = {
        interval,
        input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
        promql_expr_test: [{ expr: fill(query?.expr ?? "", VARIABLES), eval_time: at, exp_samples: [shows].flat() }],
      };
      const file = join(directory, "test.yaml");
      await writeFile(file, JSON.stringify({ tests: [test] }));
      expect(await run(PROMTOOL as string, ["test", "rules", file])).toContain("SUCCESS");
    }),
);
