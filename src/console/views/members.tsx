import type { Member } from "../answers.ts";
import { useAnswer } from "../api.ts";
import { count, duration, UNKNOWN } from "../numbers.ts";
import { Notices, Warning } from "../parts/notices.tsx";
import { Table } from "../parts/table.tsx";

const REASONS: Readonly<Record<string, string>> = {
  start: "It had no leader since it started.",
  handover: "The leader handed over.",
  leaderDisconnected: "The connection to the leader broke.",
  leaderSilent: "The leader fell silent.",
  leaderStuck: "The leader could not complete writes.",
  steppedDown: "It had stepped down itself.",
};

export function Members() {
  const polled = useAnswer("members");
  // Unlike other views, hide the last answer after an error, because outdated health would mislead.
  if (polled.error !== undefined || polled.data === undefined) return <Notices of={{ ...polled, data: undefined }} />;
  const { leader, members, elections } = polled.data;
  return (
    <>
      {leader === null ? (
        <Warning text="No member that answers has a leader with a quorum. They accept no writes." />
      ) : (
        <p role="status">
          {leader} leads. Ready: {members.filter(({ isReady }) => isReady).length} of {count(members.length, "member")}.
        </p>
      )}
      <ul class="members">
        {members.map((member) => (
          <Card member={member} leads={member.name === leader} />
        ))}
      </ul>
      <div class="columns">
        <section>
          <h2>Round trips</h2>
          <p class="hint">The recent peak, from each member to the others.</p>
          <Table
            label="Round trips"
            head={["From", ...members.map(({ name }) => name)]}
            rows={members.map((from) => [from.name, ...members.map(({ name }) => roundTrip(from, name))])}
          />
        </section>
        <section>
          <h2>Elections</h2>
          <p class="hint">A member forgets its elections when it restarts.</p>
          <Table
            label="Elections"
            head={["Winner", "Ballot", "When", "Why"]}
            empty="No election is known yet."
            rows={elections.map(({ winner, ballot, timeMs, reason }) => [
              winner,
              ballot,
              new Date(timeMs).toLocaleString(),
              REASONS[reason ?? ""] ?? UNKNOWN,
            ])}
          />
        </section>
      </div>
    </>
  );
}

function Card({ member, leads }: { readonly member: Member; readonly leads: boolean }) {
  const { name, role, isReady, health, behind, syncMs, version } = member;
  return (
    <li class={leads ? "leads" : role === null ? "silent" : ""}>
      <h2>
        {name} {role && <span class="badge">{role}</span>}
      </h2>
      <p class={isReady ? "good" : "bad"}>{health}</p>
      <dl>
        <dt>Lag</dt>
        <dd>{behind === null ? UNKNOWN : count(behind, "slot")}</dd>
        <dt>Disk sync</dt>
        <dd>{duration(syncMs)}</dd>
        <dt>Version</dt>
        <dd>{version ?? UNKNOWN}</dd>
      </dl>
    </li>
  );
}

function roundTrip({ links }: Member, name: string) {
  const link = links.find(({ to }) => to === name);
  return link?.isUp === false ? <span class="bad">down</span> : duration(link?.roundTripMs ?? null);
}
