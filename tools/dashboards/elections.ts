import { dashboard } from "./dashboard.ts";
import { LEADER_ROUND, problemsNow, QUORUM, quorumNow, quorumOverTime, rolesOverTime } from "./health.ts";
import { bars, figure, lines, nameplate, steps } from "./panel.ts";
import { CLUSTER_VARIABLES, counted, ELECTION_ANNOTATIONS, OF, rate, WRITES } from "./queries.ts";
import { ELECTIONS, LONGEST_PAUSE, RECENT_PAUSE } from "./time-range.ts";

const now = {
  height: 3,
  width: [6, 6, 4, 4, 4],
  panels: [
    quorumNow(),
    nameplate("Leader", LEADER_ROUND, `(${QUORUM} <= 0) == bool 0`, { description: "The member that leads now." }),
    figure(
      "Ballot",
      { expr: `max(${LEADER_ROUND})`, legend: "round" },
      { unit: "none", description: "The round of the leader's ballot." },
    ),
    figure(
      "Elections",
      { expr: ELECTIONS, legend: "elections" },
      {
        unit: "none",
        description:
          "Changes of leader in the chosen time range. The log counts them, also between two scrapes. Unknown: there is no leader, or Prometheus lacks the start of the range.",
      },
    ),
    figure(
      "Longest pause",
      { expr: LONGEST_PAUSE, legend: "pause" },
      {
        unit: "s",
        description:
          "The longest time in which writes waited, or no leader served. It covers the chosen range, and waits that ended up to 30 s before it. Unknown: Prometheus lacks the present, the start of the range, or a member that voted in the latest election.",
      },
    ),
  ],
};

const overTime = { height: 7, width: [10, 7, 7], panels: [rolesOverTime(), quorumOverTime(), problemsNow()] };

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
    steps("Pauses", [{ expr: RECENT_PAUSE, legend: "pause" }], {
      unit: "s",
      description:
        "The time in which writes waited, or no leader served. Each pause shows for 30 s. If Prometheus and all members are new, it counts from the last write.",
    }),
  ],
};

export const ELECTIONS_DASHBOARD = dashboard({
  uid: "synod",
  title: "Synod / Ballots and elections",
  description: "Delete a pod, and watch the cluster elect the next leader.",
  refresh: "5s",
  from: "now-10m",
  variables: CLUSTER_VARIABLES,
  annotations: [ELECTION_ANNOTATIONS],
  sections: [now, overTime, protocol],
});
