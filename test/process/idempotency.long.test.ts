import { describe, expect, it } from "vitest";
import { type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { type Answer, call, get, put } from "../harness/process/http.ts";

const KEY = { "idempotency-key": "order-1" };

/** A put that can have a precondition on the revision. */
async function putIfRevision(
  url: string,
  key: string,
  body: string,
  headers: Readonly<Record<string, string>>,
  prevRevision?: number,
): Promise<Answer> {
  const query = prevRevision === undefined ? "" : `?prevRevision=${prevRevision}`;
  return call(`${url}/v1/kv/${key}${query}`, { method: "PUT", body, headers });
}

async function restartAll(cluster: TestCluster): Promise<void> {
  await Promise.all(cluster.names.map((name) => cluster.kill(name)));
  await Promise.all(cluster.names.map((name) => cluster.start(name)));
  await Promise.all(cluster.names.map((name) => cluster.untilServing(name)));
}

async function changeLeader(cluster: TestCluster): Promise<void> {
  const { name } = await cluster.leader();
  await cluster.kill(name);
  await cluster.leader();
  await cluster.start(name);
  await cluster.untilServing(name);
}

describe("a retry with the same Idempotency-Key", () => {
  const title = "gets the first response from every member, even after a leader change and a restart of all members";
  it(title, () =>
    withCluster({ nodes: 3, disk: "volatile" }, async (cluster) => {
      const first = await put(cluster.urls[0] ?? "", "k", "first", KEY);
      expect(first).toMatchObject({ status: 200, revision: expect.any(Number) });
      const later = await put(cluster.urls[1] ?? "", "k", "second");
      expect(later.revision).toBeGreaterThan(first.revision ?? Infinity);
      const refused = await putIfRevision(
        cluster.urls[2] ?? "",
        "k",
        "third",
        { "idempotency-key": "order-2" },
        first.revision ?? 0,
      );
      expect(refused).toMatchObject({ status: 412, code: "SYNOD_ERR_PRECONDITION" });
      for (const disrupt of [async () => {}, () => changeLeader(cluster), () => restartAll(cluster)]) {
        await disrupt();
        for (const url of cluster.urls) {
          expect(await put(url, "k", "first", KEY)).toEqual(first);
          // A refusal is recorded too: a write that got a 412 does not succeed later.
          expect(await putIfRevision(url, "k", "third", { "idempotency-key": "order-2" }, first.revision ?? 0)).toEqual(
            refused,
          );
          expect(await put(url, "k", "another", KEY)).toMatchObject({
            status: 422,
            code: "SYNOD_ERR_IDEMPOTENCY_MISMATCH",
          });
          expect(await get(url, "k")).toMatchObject({ status: 200, body: "second", revision: later.revision });
        }
      }
    }),
  );
});

const retried = "a write during which the leader is killed takes effect once, however often it is retried";
it(retried, () =>
  withCluster({ nodes: 3, disk: "volatile" }, async (cluster) => {
    const { name } = await cluster.leader();
    const others = cluster
      .list()
      .filter((node) => node.name !== name)
      .map(({ url }) => url);
    const writes = Array.from({ length: 40 }, (_, number) => `write-${number}`);
    const attempt = (url: string, write: string): Promise<Answer | null> =>
      put(url, write, write, { "idempotency-key": write }).catch(() => null);
    const pending = writes.map((write, index) => attempt(others[index % others.length] ?? "", write));
    await cluster.kill(name);
    const firsts = await Promise.all(pending);
    await cluster.leader();
    for (const [index, write] of writes.entries()) {
      const answers = [await attempt(others[0] ?? "", write), await attempt(others[1] ?? "", write)];
      const revisions = [firsts[index], ...answers]
        .filter((answer) => answer?.status === 200)
        .map((answer) => answer?.revision);
      expect(revisions.length, write).toBeGreaterThanOrEqual(2);
      expect(new Set(revisions).size, `${write} got the revisions ${revisions.join(", ")}`).toBe(1);
      expect((await get(others[0] ?? "", write)).revision).toBe(revisions[0]);
    }
  }),
);

it("a write that was forwarded to a paused leader goes to the next leader instead of timing out", () =>
  withCluster({ nodes: 3, disk: "real" }, async (cluster) => {
    const { name } = await cluster.leader();
    const follower = cluster.node(cluster.names.find((other) => other !== name) ?? "");
    await cluster.untilServing(follower.name);
    await cluster.pause(name);
    const answer = await put(follower.url, "k", "once", KEY);
    expect(answer).toMatchObject({ status: 200 });
    // The old leader now reads the forwarded write, and must not execute it again.
    await cluster.resume(name);
    await cluster.untilServing(name);
    expect(await get(cluster.node(name).url, "k")).toMatchObject({ body: "once", revision: answer.revision });
  }));
