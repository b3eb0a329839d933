import { expect, test } from "vitest";
import { shortId } from "../../src/etcd/proto/integers.ts";
import { until, withCluster } from "../harness/process/cluster.ts";
import { GrpcClient } from "../harness/etcd/grpc-client.ts";

const key = Buffer.from("counter");
const STRICT = { hasleader: "true" };

test("writes through a follower survive the leader's death, and each runs once", async () => {
  await withCluster({ nodes: 3, disk: "real", etcd: true }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const leader = await cluster.leader();
    const client = new GrpcClient(cluster.list().find(({ name }) => name !== leader.name)?.etcd ?? "");
    await client.call("KV/Put", { key });
    const versions: number[] = [];
    const stop = new AbortController();
    const writers = Array.from({ length: 20 }, async () => {
      while (!stop.signal.aborted) versions.push((await client.call("KV/Put", { key, prev_kv: true })).prev_kv.version);
    });
    const untilWritten = (count: number): Promise<void> =>
      until(`${count} writes`, async () => (versions.length >= count ? null : String(versions.length)));
    const fault = async (): Promise<void> => {
      await untilWritten(200);
      await cluster.kill(leader.name);
      await untilWritten(versions.length + 200);
      stop.abort();
    };
    await Promise.all([fault(), ...writers]).finally(() => client.close());
    expect(versions.sort((a, b) => a - b)).toEqual(versions.map((_, index) => index + 1));
  });
});

test("calls that open during an election wait for it, even if they require a leader", async () => {
  await withCluster({ nodes: 3, disk: "real", etcd: true }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const leader = await cluster.leader();
    const [asked, paused] = cluster.names.filter((name) => name !== leader.name) as [string, string];
    const client = new GrpcClient(cluster.node(asked).etcd ?? "");
    await client.call("Lease/LeaseGrant", { ID: 1, TTL: 600 });
    await cluster.pause(paused);
    await cluster.kill(leader.name);
    await until("the leader is missed", async () => ((await client.call("Maintenance/Status")).leader ? "no" : null));
    const watches = [client.open("Watch/Watch"), client.open("Watch/Watch", STRICT)];
    for (const call of watches) call.send({ create_request: { key } });
    const renewals = client.open("Lease/LeaseKeepAlive", STRICT);
    renewals.send({ ID: 1 });
    const others = ["KV/Range", "KV/Put"].map((method) => client.call(method, { key: Buffer.from("other") }, STRICT));
    // After this round trip, all requests have arrived.
    await client.call("Maintenance/Status");
    await cluster.resume(paused);
    await Promise.all(others);
    expect(await renewals.next()).toMatchObject({ TTL: 600 });
    for (const call of watches) expect(await call.next()).toMatchObject({ created: true });
    const { revision } = (await client.call("KV/Put", { key })).header;
    for (const call of watches) expect((await call.next()).events).toMatchObject([{ kv: { mod_revision: revision } }]);
    client.close();
  });
});

test("a member that restarts before its peers does not make a client abandon its watch", async () => {
  await withCluster({ nodes: 2, disk: "real", etcd: true }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    for (const name of cluster.names) await cluster.kill(name);
    await cluster.start("n1");
    const client = new GrpcClient(cluster.node("n1").etcd ?? "");
    // The first call waits for an election, and the second is refused at once.
    for (let calls = 0; calls < 2; calls++) {
      const call = client.open("Watch/Watch", STRICT);
      call.send({ create_request: { key } });
      await expect(call.next()).rejects.toThrow("14 The cluster has no leader");
    }
    client.close();
  });
});

test("with users, a watch that opens as the quorum is lost gets an error that lets it reconnect", async () => {
  await withCluster({ nodes: 2, disk: "real", etcd: true, electionTimeoutMs: 1_500 }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const client = new GrpcClient(cluster.node("n1").etcd ?? "");
    const root = { name: "root", password: "secret" };
    await client.call("Auth/UserAdd", root);
    await client.call("Auth/UserGrantRole", { user: "root", role: "root" });
    await client.call("Auth/AuthEnable");
    const { token } = await client.call("Auth/Authenticate", root);
    await cluster.kill("n2");
    // The member cannot tell a wrong token from one that was issued after it was cut off.
    const [known, unknown] = [{ token }, { token: "unknown" }].map((metadata) => client.open("Watch/Watch", metadata));
    for (const call of [known, unknown]) call?.send({ create_request: { key } });
    await expect(known?.next().then(() => known.next())).rejects.toThrow("14 The cluster has no leader");
    await expect(unknown?.next()).rejects.toThrow("14 The cluster has no leader");
    await expect(client.call("KV/Range", { key }, { token: "unknown" })).rejects.toThrow("14 etcdserver: no leader");
    client.close();
  });
});

test("a member without a quorum ends its watches and idle streams, and still serves serializable reads and exports", async () => {
  await withCluster({ nodes: 2, disk: "real", etcd: true, electionTimeoutMs: 1_500 }, async (cluster) => {
    const client = new GrpcClient(cluster.node("n1").etcd ?? "");
    await cluster.untilServing("n1");
    await client.call("KV/Put", { key });
    await client.call("Lease/LeaseGrant", { ID: 1, TTL: 600 });
    const { hash } = await client.call("Maintenance/HashKV");
    const renewals = client.open("Lease/LeaseKeepAlive", { hasleader: "true" });
    renewals.send({ ID: 1 });
    await renewals.next();
    const [strict, patient] = [client.open("Watch/Watch", { hasleader: "true" }), client.open("Watch/Watch")];
    for (const call of [strict, patient]) {
      call.send({ create_request: { key } });
      call.halfClose();
      await call.next();
    }
    await cluster.kill("n2");
    // The first call begins before the member knows that it is alone.
    expect(await client.call("Maintenance/HashKV")).toMatchObject({ hash });
    await expect(renewals.next()).rejects.toThrow("14 etcdserver: no leader");
    await expect(strict.next()).rejects.toThrow("14 etcdserver: no leader");
    await expect(patient.next()).rejects.toThrow("14 The cluster has no leader");
    expect((await client.call("KV/Range", { key, serializable: true })).count).toBe(1);
    const { responses } = await client.call("KV/Txn", { success: [{ request_range: { key, serializable: true } }] });
    expect(responses[0].response_range.count).toBe(1);
    const snapshot = client.open("Maintenance/Snapshot");
    snapshot.send({});
    let file = "";
    for (let part = await snapshot.next(); part !== undefined; part = await snapshot.next()) file += part.blob;
    expect(file).toContain("counter");
    expect(await client.call("Maintenance/Defragment")).toEqual({});
    client.close();
  });
});

test("without a cluster key, clients can move the leader and remove a member", async () => {
  await withCluster({ nodes: 2, disk: "real", etcd: true, electionTimeoutMs: 3_000 }, async (cluster) => {
    for (const name of cluster.names) await cluster.untilServing(name);
    const connect = async (name: string) => {
      const ID = shortId((await cluster.status(name)).id);
      return { name, ID, client: new GrpcClient(cluster.node(name).etcd ?? "") };
    };
    const old = await connect((await cluster.leader()).name);
    const next = await connect(old.name === "n1" ? "n2" : "n1");
    await expect(next.client.call("Maintenance/MoveLeader", { targetID: next.ID })).rejects.toThrow("not leader");
    await expect(old.client.call("Maintenance/MoveLeader", { targetID: 1 })).rejects.toThrow("bad leader transferee");
    await old.client.call("Maintenance/MoveLeader", { targetID: next.ID });
    expect((await cluster.leader()).name).toBe(next.name);
    await expect(next.client.call("Cluster/MemberPromote", old)).rejects.toThrow("can only promote a learner");
    expect((await next.client.call("Cluster/MemberRemove", old)).members).toMatchObject([{ name: next.name }]);
    await expect(next.client.call("Cluster/MemberRemove", { ID: 1 })).rejects.toThrow("member not found");
    for (const { client } of [old, next]) client.close();
  });
});
