import { describe, expect, it } from "vitest";
import type { Members } from "../../src/api/types.ts";
import { ERRORS, type ErrorCode } from "../../src/base/errors/table.ts";
import { AdminClient } from "../../src/client/admin/admin.ts";
import type { Configuration } from "../../src/paxos/configuration.ts";
import type { Summary } from "../harness/judge.ts";
import { STEPS, type Step, StepKiller } from "./step-killer.ts";
import { STEP_TIMEOUT_MS, type TestCluster, until, withCluster } from "../harness/process/cluster.ts";
import { get, put } from "../harness/process/http.ts";
import { type LoadRun, underLoad } from "../harness/process/load-run.ts";
import { withNewMembers } from "../harness/process/separate-members.ts";

/** A client that uses all running members in turn, and retries after errors that may be temporary. */
function retrying(cluster: TestCluster): AdminClient {
  let turn = 0;
  return new AdminClient(
    () => {
      const nodes = cluster.reachable();
      return nodes[turn++ % nodes.length]?.url ?? "http://127.0.0.1:1";
    },
    { retry: { forMs: STEP_TIMEOUT_MS } },
  );
}

/** A client of one member that does not retry. */
const at = (url: string): AdminClient => new AdminClient(() => url);

const votersOf = ({ members }: Members): string[] =>
  members
    .filter(({ role }) => role === "voter")
    .map(({ name }) => name)
    .sort();

async function followers(cluster: TestCluster): Promise<string[]> {
  const { name } = await cluster.leader();
  return cluster.names.filter((other) => other !== name);
}

/** During a change a request may fail, but only with a code that allows a retry or says that the outcome is unknown. */
function expectOnlyRetryableCodes({ codes }: Summary): void {
  for (const [result, count] of Object.entries(codes)) {
    const [outcome, code = ""] = result.split(" ");
    const kind = ERRORS[code as ErrorCode] as (typeof ERRORS)[ErrorCode] | undefined;
    const isAllowed = outcome === "unknown" ? kind?.outcomeUnknown : kind?.retryable;
    expect(isAllowed, `${count} times ${result}`).toBe(true);
  }
}

it("a cluster grows from one to five members and shrinks back to one under load, and stays linearizable", () =>
  withCluster({ nodes: 1, disk: "real" }, async (cluster) => {
    const leaving = new Set<string>();
    const through = (): string[] =>
      cluster
        .reachable()
        .filter(({ name }) => !leaving.has(name))
        .map(({ url }) => url);
    const summary = await underLoad(
      cluster,
      // The test judges the answers of the members, so its clients wait for them.
      { name: "grow and shrink", seed: 1, retries: 3, through, timeoutMs: STEP_TIMEOUT_MS },
      async (load) => {
        for (let count = 2; count <= 5; count++) {
          const { name } = await cluster.add();
          await cluster.untilServing(name);
          await load.acknowledged(20, cluster.node(name).url);
          expect(votersOf(await retrying(cluster).members())).toHaveLength(count);
        }
        for (let count = 4; count >= 1; count--) {
          // Every other time remove the leader, which must transfer leadership first.
          const { name: leader } = await cluster.leader();
          const name = count % 2 === 0 ? leader : ((await followers(cluster))[0] ?? "");
          await retrying(cluster).remove(name);
          // Until now its clients kept sending requests, which it refused. From here on they use other members.
          leaving.add(name);
          await cluster.remove(name);
          await load.acknowledged(20);
          expect(votersOf(await retrying(cluster).members())).toEqual([...cluster.names].sort());
        }
        expect(cluster.names).toHaveLength(1);
      },
    );
    expectOnlyRetryableCodes(summary);
  }));

/** Kills the leader of a change at a step. The others must keep working, and the change must be completed. */
async function changeWithKill(
  cluster: TestCluster,
  load: LoadRun,
  step: Step,
  isExpected: (configuration: Configuration) => boolean,
  change: () => Promise<unknown>,
): Promise<void> {
  await makeNodeLead(cluster);
  let done: Promise<unknown> = Promise.resolve();
  const killed = await new StepKiller(cluster, step, isExpected).killAtStep(() => {
    done = change();
    done.catch(() => {});
  });
  await load.acknowledged(5);
  await cluster.start(killed);
  await Promise.all([done, cluster.untilServing(killed)]);
  expect((await retrying(cluster).members()).pending).toBe(false);
}

/**
 * Transfers leadership to a node of the cluster if a new member leads, because `StepKiller` does not follow new
 * members.
 */
async function makeNodeLead(cluster: TestCluster): Promise<void> {
  const [first = ""] = cluster.names;
  await until("a node of the cluster leads", async () => {
    const leader = (await retrying(cluster).members()).members.find((member) => member.leader)?.name ?? "no member";
    if (cluster.names.includes(leader)) return null;
    await retrying(cluster)
      .transferLeadership(first)
      .catch(() => {});
    return leader;
  });
}

const includes = (members: Configuration["voters"], { name }: { readonly name: string }): boolean =>
  members.some((member) => member.name === name);

it("a membership change whose leader is killed at any step takes effect once after a retry, under load", () =>
  withCluster({ nodes: 3, disk: "volatile" }, async (cluster) => {
    const calls = retrying(cluster);
    const through = (): string[] => cluster.reachable().map(({ url }) => url);
    for (const [number, step] of STEPS.entries()) {
      await withNewMembers(cluster, [`x${number}`, `y${number}`], async (first, second) => {
        const title = `leader killed at ${step} of an addition, a promotion, a replacement and a removal`;
        await underLoad(cluster, { name: title, seed: number, retries: 3, through }, async (load) => {
          const withKill = (
            isExpected: (configuration: Configuration) => boolean,
            change: () => Promise<unknown>,
          ): Promise<void> => changeWithKill(cluster, load, step, isExpected, change);
          await withKill(
            ({ learners }) => includes(learners, first),
            () => calls.add(first.address),
          );
          const [learner, waiting] = [await calls.add(first.address), await calls.add(second.address)];
          await withKill(
            ({ voters }) => includes(voters, first),
            () => calls.promoteWhenCaughtUp(learner, { waitMs: STEP_TIMEOUT_MS }),
          );
          await withKill(
            ({ voters }) => includes(voters, second),
            () => calls.promoteWhenCaughtUp(waiting, { waitMs: STEP_TIMEOUT_MS, replaces: learner.id }),
          );
          await second.untilServing();
          await withKill(
            ({ voters }) => !includes(voters, second),
            () => calls.remove(waiting.id),
          );
          const { members, removed } = await calls.members();
          expect([members.length, removed.slice(-2)]).toEqual([3, [learner.id, waiting.id]]);
        });
      });
    }
  }));

const VOTERS = ["n1", "n2", "n3"];

describe("three members", () => {
  it("refuse impossible or unsafe changes with an error code, and --force overrides only the check for a live majority", () =>
    withCluster({ nodes: 3, disk: "real" }, (cluster) =>
      withNewMembers(cluster, ["x1"], async (newMember) => {
        const { name: leader, url } = await cluster.leader();
        const [one = "", other = ""] = VOTERS.filter((name) => name !== leader);
        const calls = at(url);
        const before = await calls.members();
        await expect(calls.remove("f".repeat(32))).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });
        await expect(calls.promote("nobody")).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });
        await expect(calls.add("127.0.0.1:1")).rejects.toMatchObject({ code: "SYNOD_ERR_UNREACHABLE" });

        const learner = await calls.add(newMember.address);
        const { configuration } = before;
        const idOf = (name: string): string => before.members.find((member) => member.name === name)?.id ?? "";
        await expect(calls.remove(one, { configuration })).rejects.toMatchObject({
          code: "SYNOD_ERR_STALE_CONFIGURATION",
        });
        expect((await calls.add(newMember.address, { configuration })).id).toBe(learner.id);
        await newMember.untilServing();
        await expect(calls.transferLeadership(learner.id)).rejects.toMatchObject({ code: "SYNOD_ERR_NO_SUCH_MEMBER" });

        newMember.pause();
        await until("the leader notices that the learner is paused", async () =>
          (await calls.members()).members.find(({ id }) => id === learner.id)?.caughtUp === false ? null : "not yet",
        );
        await expect(calls.promote(learner.id)).rejects.toMatchObject({ code: "SYNOD_ERR_LEARNER_LAGS" });
        newMember.resume();
        await calls.promoteWhenCaughtUp(learner, { waitMs: STEP_TIMEOUT_MS });
        await calls.remove(learner.id);
        await expect(calls.add(newMember.address)).rejects.toMatchObject({ code: "SYNOD_ERR_MEMBER_REMOVED" });

        await cluster.kill(other);
        await until(`the leader notices that ${other} is down`, async () =>
          (await calls.members()).members.find(({ name }) => name === other)?.caughtUp === false ? null : "not yet",
        );
        await expect(calls.remove(one)).rejects.toMatchObject({ code: "SYNOD_ERR_NO_LIVE_QUORUM" });
        const forced = retrying(cluster).remove(idOf(one), { force: true });
        forced.catch(() => {});
        await until("the forced change is pending", async () =>
          (await calls.members()).pending === false ? "not yet" : null,
        );
        await cluster.start(other);
        expect(votersOf(await forced)).toEqual([leader, other].sort());
        expect(await put(url, "k", "v")).toMatchObject({ status: 200 });
      }),
    ));

  it("make only one membership change at a time", () =>
    withCluster({ nodes: 3, disk: "real", electionTimeoutMs: 5_000 }, (cluster) =>
      withNewMembers(cluster, ["x1", "x2"], async (x1, x2) => {
        const { name: leader, url } = await cluster.leader();
        const followers = VOTERS.filter((name) => name !== leader);
        // Without the followers no entry can be chosen.
        await Promise.all(followers.map((name) => cluster.pause(name)));
        const first = retrying(cluster).add(x1.address);
        first.catch(() => {});
        await until("the first change is proposed", async () =>
          (await at(url).members()).pending === true ? null : "not yet",
        );
        await expect(at(url).add(x2.address)).rejects.toMatchObject({ code: "SYNOD_ERR_CHANGE_PENDING" });
        await Promise.all(followers.map((name) => cluster.resume(name)));
        await first;
        expect((await retrying(cluster).add(x2.address)).role).toBe("learner");
        const { members } = await at(cluster.node(followers[0] ?? "").url).transferLeadership(followers[1] ?? "");
        expect(members.filter(({ leader }) => leader).map(({ name }) => name)).toEqual([followers[1]]);
      }),
    ));
});

it("a removed member that restarts learns of its removal, refuses requests and does not disturb the others", () =>
  withCluster({ nodes: 3, disk: "real", electionTimeoutMs: 5_000 }, (cluster) =>
    withNewMembers(cluster, ["present", "away"], async (present, away) => {
      const calls = retrying(cluster);
      for (const newMember of [present, away]) {
        await calls.promoteWhenCaughtUp(await calls.add(newMember.address), { waitMs: STEP_TIMEOUT_MS });
      }
      const { name: leader } = await cluster.leader();
      const [asked = ""] = VOTERS.filter((name) => name !== leader);
      // One of them is running when it is removed, the other is not.
      await away.kill();
      for (const newMember of [away, present]) await calls.remove(newMember.name);
      await present.untilRole("removed");
      await present.kill();
      const { leader: leads, ballot } = await cluster.status(asked);
      await underLoad(cluster, { name: "removed members come back", seed: 1 }, async (load) => {
        for (const newMember of [present, away]) {
          await newMember.start();
          await newMember.untilRole("removed");
          expect(await put(newMember.url, "k", "v")).toMatchObject({ status: 503, code: "SYNOD_ERR_LEFT" });
          expect(await get(newMember.url, "k")).toMatchObject({ status: 503, code: "SYNOD_ERR_LEFT" });
          expect(await get(newMember.url, "k?consistency=local")).toMatchObject({
            status: 503,
            code: "SYNOD_ERR_LEFT",
          });
          await expect(at(newMember.url).members()).rejects.toMatchObject({ code: "SYNOD_ERR_LEFT" });
          await load.acknowledged(300);
        }
      });
      for (const newMember of [present, away]) expect((await newMember.status()).role).toBe("removed");
      // The removed members did not campaign, because a new ballot would have been promised.
      expect(await cluster.status(asked)).toMatchObject({ leader: leads, ballot });
    }),
  ));
