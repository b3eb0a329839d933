import { dashboard } from "./dashboard.ts";
import { LEADER_ROUND, problemsNow, QUORUM, quorumNow, quorumOverTime, rolesOverTime } from "./health.ts";
import { bars, figure, lines, nameplate, steps } from "./panel.ts";
import { CLUSTER_VARIABLES, counted, ELECTION_MARKS, ELECTIONS_IN_RANGE, OF, rate, WRITES } from "./queries.ts";

const now = {
  height: 3,
  width: [6, 6, 4, 4, 4],
  panels: [
    quorumNow(),
    nameplate("Leader", LEADER_ROUND, `${QUORUM} == bool 0`, { description: "The member that leads now." }),
    figure(
      "Ballot",
      { expr: `max(${LEADER_ROUND}) or max(synod_ballot_round{${OF}})`, legend: "round" },
      { unit: "none", description: "The round of the leader's ballot. Without a leader, the highest round." },
    ),
    figure(
      "Elections",
      { expr: ELECTIONS_IN_RANGE, legend: "elections" },
      {
        unit: "none",
        description: "Changes of leader in the chosen time range. The log counts them, also between two scrapes.",
      },
    ),
    figure(
      "Longest pause",
      { expr: `max(max_over_time(synod_write_pause_seconds{${OF}}[$__range]))`, legend: "pause" },
      {
        unit: "s",
        description:
          "The longest pause of writes in the chosen time range. It omits time in which clients write nothing, or reach no member.",
      },
    ),
  ],
};

const history = { height: 7, width: [10, 7, 7], panels: [rolesOverTime(), quorumOverTime(), problemsNow()] };

const protocol = {
  height: 6,
  width: 6,
  panels: [
    lines(
      "Requests",
      [
        { expr: WRITES, legend: "writes" },
        { expr: `sum(${rate("synod_reads_total", `${OF}, outcome="ok"`)})`, legend: "reads" },
      ],
      { unit: "ops", description: "Writes and reads that succeeded." },
    ),
    steps("Ballots", [{ expr: `max by (pod) (synod_ballot_round{${OF}} > 0)`, legend: "{{pod}}" }], {
      description: "The highest round that each member has promised.",
    }),
    bars(
      "Prepares, promises and rejections",
      [{ expr: `sum by (type) (${counted("synod_election_messages_total")})`, legend: "{{type}}" }],
      {
        means: { prepare: "leader", promise: "passive", reject: "warning" },
        description:
          "A candidate sends prepares. A member promises, or rejects a ballot that is too low. The last messages of a deleted pod are missing.",
      },
    ),
    steps(
      "Write pauses that members saw",
      [
        {
          expr: `max(max_over_time(synod_write_pause_seconds{${OF}}[$__interval]) or synod_write_pause_seconds{${OF}})`,
          legend: "pause",
        },
      ],
      {
        unit: "s",
        description:
          "The longest time for which the clients of a member tried to write without success. Each pause shows for 30 s. Clients that reach no member wait longer.",
      },
    ),
  ],
};

export const ELECTIONS_DASHBOARD = dashboard({
  uid: "synod",
  title: "Synod / Ballots and elections",
  description: "Delete a pod, and watch the cluster elect the next leader.",
  refresh: "5s",
  from: "now-10m",
  variables: CLUSTER_VARIABLES,
  annotations: [ELECTION_MARKS],
  sections: [now, history, protocol],
});
