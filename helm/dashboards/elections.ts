import { dashboard } from "./dashboard.ts";
import { bars, figure, light, nameplate, states, steps } from "./panel.ts";
import { CLUSTER_VARIABLES, counted, ELECTION_MARKS, ELECTIONS_IN_RANGE, OF } from "./queries.ts";

/** Members are scraped at different times, so two of them can seem to lead. The higher ballot is the newer one. */
const LEADER_ROUND = `topk(1, max by (pod) (synod_ballot_round{${OF}} and synod_is_leader{${OF}} == 1))`;

const ROLE = [
  `0 * ${LEADER_ROUND} + 3`,
  `max by (pod) (synod_ready{${OF}}) + 1`,
  `0 * max by (pod) (last_over_time(synod_ready{${OF}}[5m]))`,
].join(" or ");
const ROLES = [
  { value: 3, text: "leader", color: "green" },
  { value: 2, text: "follower", color: "blue" },
  { value: 1, text: "not ready", color: "yellow" },
  { value: 0, text: "down", color: "red" },
];

const reaches = (size: string): string => `max(synod_reachable_voters{${OF}} >= bool (${size}{${OF}} > 0))`;
/** Links to frozen members stay open for a while. But members omit this count once they have no working leader. */
const HAS_LEADER = `count(synod_leader_changes_total{${OF}})`;
const QUORUM = {
  expr: `(${reaches("synod_configuration_quorum")} + ${reaches("synod_configuration_voters")} and ${HAS_LEADER}) or vector(0)`,
  legend: "quorum",
};
const QUORUM_STATES = [
  { value: 2, text: "all voters", color: "green" },
  { value: 1, text: "degraded", color: "yellow" },
  { value: 0, text: "no quorum", color: "red" },
];

const now = {
  height: 4,
  width: [6, 4, 6, 4, 4],
  panels: [
    nameplate("Leader", LEADER_ROUND, { description: "The member that leads now." }),
    figure(
      "Ballot",
      { expr: `max(${LEADER_ROUND}) or max(synod_ballot_round{${OF}})`, legend: "round" },
      { unit: "none", description: "The round of the leader's ballot. Without a leader, the highest round." },
    ),
    light("Quorum", QUORUM, QUORUM_STATES, {
      description:
        "Yellow: a voter is missing, but writes succeed. Red: no majority follows a leader, or no member answers.",
    }),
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
      { unit: "s", description: "The longest pause of writes in the chosen time range. It is 0 if no client writes." },
    ),
  ],
};

const history = {
  height: 6,
  width: [16, 8],
  panels: [
    states("Leaders over time", [{ expr: ROLE, legend: "{{pod}}" }], ROLES, {
      description: "The role of each member. A member is down if Prometheus cannot scrape it.",
    }),
    states("Quorum over time", [QUORUM], QUORUM_STATES, { description: "Writes wait or fail while this is red." }),
  ],
};

const protocol = {
  height: 6,
  width: 8,
  panels: [
    steps("Ballots", [{ expr: `max by (pod) (synod_ballot_round{${OF}} > 0)`, legend: "{{pod}}" }], {
      description: "The highest round that each member has promised.",
    }),
    bars(
      "Prepares, promises and rejections",
      [{ expr: `sum by (type) (${counted("synod_election_messages_total")})`, legend: "{{type}}" }],
      {
        description:
          "A candidate sends prepares. A member promises, or rejects a ballot that is too low. The last messages of a deleted pod are missing.",
      },
    ),
    steps(
      "Pause that clients felt",
      [
        {
          expr: `max(max_over_time(synod_write_pause_seconds{${OF}}[$__interval]) or synod_write_pause_seconds{${OF}})`,
          legend: "pause",
        },
      ],
      {
        unit: "s",
        description:
          "The longest time for which the clients of a member tried to write without success. Each pause shows for 30 s.",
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
