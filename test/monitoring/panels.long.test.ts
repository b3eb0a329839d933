import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inTemporaryFolder, run } from "../../scripts/programs.ts";
import { findTool } from "../../scripts/tools/path.ts";
import { fill, queriesOf, readDashboard } from "./dashboards.ts";

/** Real scrapes meet these moments only by chance. Each series has one value a minute, and the third one is current. */
const CASES = [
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
      'synod_leader_changes_total{cluster_id="old"}': "40 stale",
      'synod_leader_changes_total{cluster_id="new"}': "_ 1 3",
    },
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

const VARIABLES = { namespace: "", cluster: "", __range: "10m", __interval: "1m", __interval_ms: "60000" };
const PROMTOOL = findTool("promtool");

it.skipIf(PROMTOOL === null).each(CASES)("[needs promtool] $panel $name", ({ panel, series, shows }) =>
  inTemporaryFolder(async (folder) => {
    const query = queriesOf(readDashboard("synod-elections.json")).find(({ title }) => title === panel);
    const test = {
      input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
      promql_expr_test: [{ expr: fill(query?.expr ?? "", VARIABLES), eval_time: "2m", exp_samples: [shows] }],
    };
    const file = join(folder, "test.yaml");
    await writeFile(file, JSON.stringify({ tests: [test] }));
    expect(await run(PROMTOOL as string, ["test", "rules", file])).toContain("SUCCESS");
  }),
);
