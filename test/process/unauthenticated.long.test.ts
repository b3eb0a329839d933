import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { encodePeerMessage } from "../../src/engine/member/peers/peer-messages.ts";
import { memberId, type MemberId, slot } from "../../src/paxos/ids.ts";
import type { Message } from "../../src/paxos/messages.ts";
import { encodeHello } from "../../src/engine/transport/hello.ts";
import { SendQueue } from "../../src/engine/transport/send-queue.ts";
import { STORE } from "../../src/store/store-state.ts";
import { type TestCluster, withCluster } from "../harness/process/cluster.ts";
import { get, put } from "../harness/process/http.ts";
import { EMPTY_LOG_REPORT } from "../engine/member/forks/report.ts";

const UNAUTHENTICATED = memberId("f".repeat(32));
const MAX = Number.MAX_SAFE_INTEGER;

/** Connects to a member, posing as `from`, and sends one message. Resolves once that is handled. */
async function sendAs(cluster: TestCluster, target: string, from: MemberId, message: Message): Promise<void> {
  const status = await cluster.status(target);
  const ws = new WebSocket(`${cluster.node(target).url.replace("http", "ws")}/v1/peer`);
  ws.on("error", () => {});
  onTestFinished(() => ws.terminate());
  await once(ws, "open");
  const hello = { cluster: String(status.cluster), memberId: from, memberName: "x", boot: "made up" };
  ws.send(encodeHello({ ...hello, machine: "store", version: 2, oldestVersion: 1 }, memberId(status.id)));
  await Promise.race([once(ws, "message"), once(ws, "close")]);
  const frame = new SendQueue(1024);
  const boots = from === UNAUTHENTICATED ? [{ member: memberId(status.id), nonce: 1, from: 0, through: MAX }] : [];
  frame.push(encodePeerMessage({ ...EMPTY_LOG_REPORT, boots }, STORE.results), "urgent");
  frame.push(encodePeerMessage({ type: "paxos", message }, STORE.results), "urgent");
  ws.send(frame.nextFrame(true).bytes);
  ws.ping();
  await Promise.race([once(ws, "pong"), once(ws, "close")]);
  ws.terminate();
}

const messages = (owner: MemberId): Message[] => [
  { type: "heartbeat", ballot: { round: 9, memberId: memberId("e".repeat(32)) }, nonce: 1, chosenThrough: slot(0) },
  { type: "prepare", ballot: { round: MAX, memberId: owner }, fromSlot: slot(1) },
  { type: "prepare", ballot: { round: 1_000, memberId: owner }, fromSlot: slot(1) },
  { type: "reject", ballot: { round: 1, memberId: owner }, promised: { round: MAX, memberId: owner } },
  {
    type: "chosenEntries",
    promised: { round: 1_000, memberId: owner },
    fromSlot: slot(2),
    chosenThrough: slot(MAX),
    values: [Uint8Array.of(250)],
  },
];

it("an unauthenticated client cannot stop a cluster without a key, move its ballot, or make a member count as a copy", () =>
  withCluster({ nodes: 3, disk: "real", electionTimeoutMs: 5_000 }, async (cluster) => {
    const { url, name: leader } = await cluster.leader();
    expect((await put(url, "k", "v")).status).toBe(200);
    const before = await cluster.status(leader);
    for (const target of cluster.names)
      for (const message of messages(UNAUTHENTICATED)) await sendAs(cluster, target, UNAUTHENTICATED, message);
    expect((await put(url, "k", "after")).status).toBe(200);
    expect((await cluster.status(leader)).ballot).toEqual(before.ballot);

    // An impostor can disrupt the cluster, but cannot crash a process or exhaust the rounds.
    const [stopped = "", target = ""] = cluster.names.filter((name) => name !== leader);
    const id = memberId((await cluster.status(stopped)).id);
    await cluster.stop(stopped);
    for (const message of messages(id)) await sendAs(cluster, target, id, message);
    await cluster.start(stopped);
    await cluster.untilServing(stopped);
    await cluster.untilLinked(stopped);
    for (const name of cluster.names) {
      expect(await cluster.status(name)).toMatchObject({ fence: null });
      expect((await cluster.status(name)).ballot.round).toBeLessThan(10_000);
      expect((await get(cluster.node(name).url, "k")).body).toBe("after");
    }
  }));
