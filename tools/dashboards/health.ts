// "Is it well, and if not, where?" Each answer needs evidence: missing data is neither health nor an outage.
import { light, type Panel, type State, states, table } from "./panel.ts";
import { labelled, OF, OF_RESOURCE } from "./queries.ts";

const QUORUM_STATES: readonly State[] = [
  { value: 2, text: "all voters", means: "well" },
  { value: 1, text: "degraded", means: "warning" },
  { value: 0, text: "no quorum", means: "failure" },
  { value: -1, text: "starting", means: "passive" },
  { value: -2, text: "stopped", means: "passive" },
];
export const AT_REST: readonly State[] = QUORUM_STATES.filter(({ value }) => value < 0);

const when = (evidence: string, value: number): string => `${value} * group(${evidence})`;
const condition = (labels: string): string => `synod_controller_condition{${OF_RESOURCE}, ${labels}}`;
const reaches = (size: string): string => `max(synod_reachable_voters{${OF}} >= bool (${size}{${OF}} > 0))`;

/** Links to frozen members stay open for a while. But members omit this count once they have no working leader. */
export const HAS_LEADER = `count(synod_leader_changes_total{${OF}})`;
/** With a wrong MTU, heartbeats pass and writes do not. */
const CANNOT_COMMIT = `(count(synod_health{${OF}, reason="cannotCommit"}) unless count(synod_ready{${OF}} == 1))`;
const STOPPED = `synod_controller_members_desired{${OF_RESOURCE}} == 0`;
const NEW = condition('type="Quorate", reason="NotBootstrapped"');
/** The controller's pods have the same labels, so only those count that have been members. */
const SILENT = `up{${OF}} == 0 and on (pod) last_over_time(synod_ready{${OF}}[1h])`;

/** One of `QUORUM_STATES`, or nothing. The first line that has evidence wins. */
export const QUORUM = `(${[
  when(STOPPED, -2),
  `${reaches("synod_configuration_quorum")} + ${reaches("synod_configuration_voters")} > 0 and ${HAS_LEADER} unless ${CANNOT_COMMIT}`,
  when(NEW, -1),
  // The first election follows the bootstrap.
  `${when(`last_over_time(${NEW}[1m])`, -1)} unless count(last_over_time(synod_leader_changes_total{${OF}}[1m]))`,
  when(
    `synod_configuration_quorum{${OF}} > 0 or ${condition('type="Quorate", status!="True", reason!="CannotTell"')}`,
    0,
  ),
  // New pods can serve while Prometheus still tries the addresses of the old ones.
  when(
    `(${SILENT}) unless on () (${condition('type="Quorate", reason=~"AsExpected|CannotTell"')} or last_over_time(synod_ready{${OF}}[15s]))`,
    0,
  ),
].join(" or ")})`;

/** Members are scraped at different times, so two of them can seem to lead. The higher ballot is the newer one. */
export const LEADER_ROUND = `topk(1, max by (pod) (synod_ballot_round{${OF}} and synod_is_leader{${OF}} == 1))`;

/** The others miss a member for as long as it belongs to the cluster. If none is left, the recent ones are down. */
const DOWN = `group by (pod) (${[
  labelled(`max by (peer) (synod_peer_link_up{${OF}}) == 0`, "pod", "$1", "peer"),
  `last_over_time(synod_ready{${OF}}[1h]) and on () ${QUORUM} == 0 unless on () synod_peer_link_up{${OF}}`,
].join(" or ")}) unless on () (${STOPPED} or ${NEW})`;

const ROLES: readonly State[] = [
  { value: 3, text: "leader", means: "leader" },
  { value: 2, text: "follower", means: "passive" },
  { value: 1, text: "not ready", means: "warning" },
  { value: 0, text: "down", means: "down" },
];

export const quorumNow = (): Panel =>
  light("Quorum", { expr: QUORUM, legend: "quorum" }, QUORUM_STATES, {
    description:
      "Yellow: a voter is missing, but writes succeed. Red: no majority follows a leader. Unknown: Prometheus has no data.",
  });

export const quorumOverTime = (): Panel =>
  states("Quorum over time", [{ expr: QUORUM, legend: "quorum" }], QUORUM_STATES, {
    description: "Writes wait or fail while this is red. In a gap, Prometheus has no data.",
  });

export function rolesOverTime(): Panel {
  const expr = `0 * ${LEADER_ROUND} + 3 or max by (pod) (synod_ready{${OF}}) + 1 or 0 * (${DOWN})`;
  return states("Leaders over time", [{ expr, legend: "{{pod}}" }], ROLES, {
    description: "The role of each member. A member is down if neither Prometheus nor another member reaches it.",
  });
}

/** Rows of a table of problems. `$1` in the text stands for the value of `label`. */
export const problem = (series: string, text: string, label = ""): string => labelled(series, "problem", text, label);

/** The conditions that need somebody's attention. The others describe choices or progress. */
export const badConditions = (of: string): string =>
  problem(
    `synod_controller_condition{${of}, type="Degraded", status="True"} or synod_controller_condition{${of}, type="Ready", status!="True"}`,
    "$1",
    "reason",
  );

export function problemsNow(): Panel {
  const limits = `synod_limits_reached_total{${OF}}`;
  const ofMembers = [
    problem(`${DOWN} unless on (pod) synod_ready{${OF}}`, "down"),
    problem(
      `(${SILENT}) and on (pod) ${labelled(`synod_peer_link_up{${OF}} == 1`, "pod", "$1", "peer")}`,
      "not scraped",
    ),
    problem(`synod_health{${OF}, reason!="ok"} == 1`, "not ready: $1", "reason"),
    problem(`synod_disk_full{${OF}} == 1`, "disk full"),
    problem(
      `synod_peer_link_up{${OF}} == 0 and on (peer) ${labelled(`synod_ready{${OF}}`, "peer", "$1", "pod")}`,
      "no link to $1",
      "peer",
    ),
    problem(`${limits} > (last_over_time(${limits}[1h] offset 2m) or 0 * ${limits})`, "at the limit: $1", "limit"),
    problem(`ALERTS{${OF}, alertstate="firing"}`, "$1", "alertname"),
  ].join(" or ");
  const ofCluster = `group by (problem) (${badConditions(OF_RESOURCE)})`;
  const otherwise = [
    problem(`${QUORUM} == 2`, "none found"),
    problem(STOPPED, "stopped: spec.replicas is 0"),
    problem("vector(1)", "unknown"),
  ].join(" or on () ");
  const all = `${ofMembers} or ${ofCluster} or on () group by (problem) (${otherwise})`;
  const placed = labelled(labelled(labelled(all, "where", "cluster"), "where", "$1", "peer"), "where", "$1", "pod");
  return table(
    "Problems",
    `group by (where, problem) (${placed})`,
    { where: "Where", problem: "Problem" },
    {
      description:
        "What the members, the PaxosCluster's conditions and the alerts report now. `kubectl describe synod` says more.",
    },
  );
}
