import { once } from "node:events";
import { connect } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { SynodClient } from "../../src/client/client.ts";
import { MemberClient } from "../../src/engine/calls/member-client.ts";
import type { Members, Status } from "../../src/api/types.ts";
import type { MemberCalls } from "../../src/controller/member-api/member-calls.ts";
import { plan } from "../../src/controller/plan/plan.ts";
import { observeMembers } from "../../src/controller/reconcile/observe-members.ts";
import { observe, planned, pod } from "../controller/plan/observation.ts";
import { STEP_TIMEOUT_MS, until } from "../harness/process/cluster.ts";
import { call, get, metric, put } from "../harness/process/http.ts";
import { type SeparateMember, SeparateMembers, synod } from "../harness/process/separate-members.ts";
import { blockSyncs, whyNoAttach } from "./strace.ts";

const REASON = "its disk does not respond";

type Running = SeparateMember & { readonly etcd: string };

const clientOf = (url: string): MemberClient => new MemberClient(url, { timeoutMs: STEP_TIMEOUT_MS });
const post = (url: string, body = "{}") => call(url, { method: "POST", body });
const untilReady = ({ name, url }: Running, status = 200): Promise<void> =>
  until(`/readyz of ${name} returns ${status}`, async () => {
    const answer = await call(`${url}/readyz`);
    return answer.status === status ? null : answer.body;
  });

/** Starts ready members with etcd ports, named like the pods of the PaxosCluster `demo`. Returns the leader first. */
async function startCluster(members: SeparateMembers, size: number): Promise<Running[]> {
  const all = await Promise.all(Array.from({ length: size }, (_, ordinal) => members.addWithEtcd(`demo-${ordinal}`)));
  await members.bootstrap();
  for (const member of all) await untilReady(member);
  const { leader } = await clientOf(all[0]?.url ?? "").status();
  return all.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
}

/** The answer of gRPC's health service: 1 is SERVING, and 2 is NOT_SERVING. */
async function grpcHealth(url: string): Promise<number | undefined> {
  const session = connect(url);
  const headers = { ":method": "POST", ":path": "/grpc.health.v1.Health/Check", "content-type": "application/grpc" };
  const [message] = (await once(session.request(headers).end(Buffer.alloc(5)), "data")) as [Buffer];
  session.destroy();
  return message.at(-1);
}

/** The controller's plan for these members, if all pods are outdated and Kubernetes still calls them ready. */
async function operatorView(all: readonly Running[]): Promise<{ actions: string[]; conditions: string }> {
  const calls = {
    status: (url: string): Promise<Status> => clientOf(url).status(),
    members: (url: string): Promise<Members> => clientOf(url).members(),
  } as MemberCalls;
  const pods = all.map((_, ordinal) => pod(ordinal, { revision: "r0" }));
  const urlOf = ({ name }: { name: string }): string => all.find((member) => member.name === name)?.url ?? "";
  const found = await observeMembers(calls, urlOf, { pods, bootstrap: null });
  const voters = found.configuration?.members ?? [];
  const bootstrap = { uid: "record", cluster: found.configuration?.cluster ?? "", voters };
  const observed = observe({}, { pods, bootstrap, ...found });
  return { actions: planned(observed), conditions: JSON.stringify(plan(observed).status?.conditions) };
}

/** Everything that shows health, and what it must say about a member whose disk hangs. Add each new consumer here. */
function consumers(leader: Running, sick: Running, all: readonly Running[]): Record<string, () => Promise<void>> {
  const stalled = { live: false, ready: false, reason: REASON };
  const says = async (url: string, status: number): Promise<void> =>
    expect(await call(url)).toMatchObject({ status, body: expect.stringContaining(status === 200 ? "" : REASON) });
  const prints = async (code: number, ...args: string[]): Promise<void> =>
    expect(await synod([...args, "--endpoint", leader.url])).toEqual({
      code,
      output: expect.stringMatching(new RegExp(`${sick.name}.*not live: ${REASON}`)),
    });
  return {
    "/readyz": () => says(`${sick.url}/readyz`, 503),
    "/healthz": () => says(`${sick.url}/healthz`, 200),
    "/v1/status": async () => expect((await clientOf(sick.url).status()).health).toEqual(stalled),
    "/v1/members": async () =>
      expect((await clientOf(leader.url).members()).members).toContainEqual(
        expect.objectContaining({ name: sick.name, caughtUp: false, health: stalled }),
      ),
    "etcd's /health": () => says(`${sick.etcd}/health`, 503),
    "etcd's /health for liveness": () => says(`${sick.etcd}/health?serializable=true`, 200),
    "etcd's /readyz": () => says(`${sick.etcd}/readyz`, 503),
    "etcd's /livez": () => says(`${sick.etcd}/livez`, 200),
    "etcd's Status": async () => expect((await post(`${sick.etcd}/v3/maintenance/status`)).body).toContain(REASON),
    "gRPC health": async () => expect(await grpcHealth(sick.etcd)).toBe(2),
    "synod status": () => prints(0, "status"),
    "synod member list": () => prints(0, "member", "list"),
    "synod check": () => prints(1, "check", "--wait", "2"),
    metrics: async () => {
      const { body } = await call(`${sick.url}/metrics`);
      for (const line of ["synod_live 0", "synod_ready 0", 'synod_health{reason="diskStalled"} 1'])
        expect(body).toContain(`\n${line}\n`);
      expect(await metric(leader.url, "synod_reachable_voters")).toBe(2);
    },
    "the operator": async () =>
      expect(await operatorView(all)).toEqual({
        actions: expect.not.arrayContaining([expect.stringMatching(/deletePod|transferLeadership/)]),
        conditions: expect.stringContaining(`${sick.name} is not live: ${REASON}`),
      }),
  };
}

const unavailable = whyNoAttach();

describe.skipIf(unavailable !== null)(`a hung disk${unavailable === null ? "" : ` (skipped: ${unavailable})`}`, () => {
  it("of an idle follower shows everywhere, protects the other follower, and is forgotten when it ends", () =>
    SeparateMembers.use(async (members) => {
      const all = await startCluster(members, 3);
      const [leader, healthy, sick] = all as [Running, Running, Running];
      const unblock = await blockSyncs(members.pidOf(sick.name));
      try {
        await until("the leader knows of the hung disk", async () => {
          const listed = (await clientOf(leader.url).members()).members;
          const found = listed.map(({ name, health }) => (name === sick.name ? health?.live === false : health?.ready));
          return found.every(Boolean) ? null : JSON.stringify(listed);
        });
        // Health travels between the members in reports, and a view that needs a late member lacks it for a moment.
        const shown = Object.entries(consumers(leader, sick, all)).map(([name, check]) =>
          until(`${name} shows the hung disk`, () =>
            check().then(
              () => null,
              (error: Error & { actual?: unknown }) => `${error.message} ${JSON.stringify(error.actual)}`,
            ),
          ),
        );
        await Promise.all(shown);
        expect(members.logOf(sick.name)).toContain("SYNOD_ERR_DISK_STALLED");
        expect(await get(sick.url, "k")).toMatchObject({ status: 503, code: "SYNOD_ERR_DISK_STALLED" });
        await expect(clientOf(leader.url).remove(healthy.name)).rejects.toMatchObject({
          code: "SYNOD_ERR_NO_LIVE_QUORUM",
        });
        await healthy.stop();
        await untilReady(leader, 503);
      } finally {
        await unblock();
      }
      for (const member of [sick, leader]) await untilReady(member);
      expect((await put(sick.url, "k", "v")).status).toBe(200);
    }));
});

it("a restarted member shows no older revision on either port, from the moment that the port opens", () =>
  SeparateMembers.use(async (members) => {
    const [{ url, etcd, start, stop }] = (await startCluster(members, 1)) as [Running];
    const client = new SynodClient({ endpoints: [url] });
    for (let round = 0; round < 10; round++)
      await Promise.all(Array.from({ length: 500 }, (_, index) => client.put(`${round}/${index}`, "v")));
    const { revision } = await client.put("marked", "v");
    // The record of this write also marks the one before as chosen.
    await client.put("last", "v");
    await client.close();
    await stop();

    const asks = [
      () => call(`${url}/v1/status`),
      () => call(`${url}/v1/kv?prefix=marked&consistency=local`),
      () => post(`${etcd}/v3/maintenance/status`),
      () => post(`${etcd}/v3/kv/range`, '{"key": "YQ==", "serializable": true}'),
    ];
    const firstRevisions = asks.map(async (ask) => {
      for (;;) {
        const answer = await ask().catch(() => null);
        // The origin has the revision at which the cluster began.
        const body = answer?.status === 200 ? answer.body.replace(/"origin":{[^}]*}/, "") : "";
        const shown = /"revision":"?(\d+)/.exec(body)?.[1];
        if (shown !== undefined) return Number(shown);
        if (answer === null) await pause(2);
      }
    });
    await start();
    for (const first of await Promise.all(firstRevisions)) expect(first).toBeGreaterThanOrEqual(revision);
  }));

it("serializable reads see the last write from before a restart, although no record marks it as chosen", () =>
  SeparateMembers.use(async (members) => {
    const [{ etcd, start, stop }] = (await startCluster(members, 1)) as [Running];
    const { body } = await post(`${etcd}/v3/kv/put`, '{"key": "YQ==", "value": "YQ=="}');
    const { revision } = JSON.parse(body).header;
    await stop();
    const range = { key: "YQ==", serializable: true };
    const asks = { "kv/range": range, "kv/txn": { success: [{ request_range: range }] } };
    const firstAnswers = Object.entries(asks).map(async ([path, request]) => {
      for (;;) {
        const answer = await post(`${etcd}/v3/${path}`, JSON.stringify(request)).catch(() => null);
        if (answer?.status === 200) return answer.body;
        await pause(2);
      }
    });
    await start();
    for (const answer of await Promise.all(firstAnswers)) expect(answer).toContain(`"mod_revision":"${revision}"`);
  }));

it("a member that restarts without a quorum answers a serializable read before a linearizable one times out", () =>
  SeparateMembers.use(async (members) => {
    const [first, second] = (await startCluster(members, 2)) as [Running, Running];
    await Promise.all([first.stop(), second.stop()]);
    await first.start();
    const linearizable = get(first.url, "a").then(
      () => "linearizable",
      () => "linearizable",
    );
    const serializable = post(`${first.etcd}/v3/kv/range`, '{"key": "YQ==", "serializable": true}');
    expect(await Promise.race([linearizable, serializable])).toMatchObject({ status: 200 });
  }));
