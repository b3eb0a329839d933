import { beforeEach, expect, it } from "vitest";
import { encodeEngineCommand, ENGINE_COMMANDS } from "../../src/engine/state/commands.ts";
import type { Result } from "../../src/engine/state-machine.ts";
import { add, type Counter, counterMachine } from "./counter.ts";
import { ForkCluster, type Host } from "./member/forks/cluster.ts";

let cluster: ForkCluster;
let leader: Host, follower: Host, third: Host;

const write = ({ member }: Host, command: Uint8Array) => cluster.answer((done) => member.writes.submit(command, done));
const addAt = (host: Host, sequence: number, amount = 1) =>
  write(host, add({ session: 1, sequence, acknowledged: 0 }, amount));
const counterOf = ({ member }: Host) => member.state as Counter;

async function restart(host: Host, version: number): Promise<void> {
  host.kill();
  host.machine = counterMachine(version);
  await cluster.start(host);
}

beforeEach(async () => {
  cluster = new ForkCluster(3);
  [leader, follower, third] = cluster.hosts as [Host, Host, Host];
  for (const host of cluster.hosts) host.machine = counterMachine();
  await cluster.start(...cluster.hosts);
  await cluster.elect(leader);
  await write(follower, encodeEngineCommand({ type: "openSession" }));
});

it("a counter answers through the leader and through a follower, and every member hears the results", async () => {
  const heard: Result[] = [];
  third.member.listen({ applied: (results) => heard.push(...results.filter(({ type }) => type === "total")) });
  const answers = [await addAt(leader, 1, 2), await addAt(follower, 2, 3)];
  expect(answers).toMatchObject([{ total: 2 }, { total: 5 }]);
  await cluster.passes(500);
  expect(heard).toEqual(answers);
});

it("a command applies once when the leader dies with its answer", async () => {
  follower.filter = (message, from) => (message.type === "forwarded" && from === leader.number ? null : message);
  const answers: unknown[] = [];
  follower.member.writes.submit(add({ session: 1, sequence: 1, acknowledged: 0 }, 7), (answer) => answers.push(answer));
  await cluster.passes(200);
  expect([counterOf(leader).total, answers]).toEqual([7, []]);
  leader.kill();
  await cluster.passes(3_000);
  expect([counterOf(follower).total, answers]).toMatchObject([7, [{ total: 7 }]]);
});

it("the engine refuses a malformed command, a reused token and a closed session", async () => {
  await addAt(follower, 1);
  for (const code of [1, ENGINE_COMMANDS.closeSession.code, 255])
    expect(await write(follower, Uint8Array.of(code))).toEqual({ type: "refused", code: "SYNOD_ERR_BAD_REQUEST" });
  expect(await addAt(follower, 1, 9)).toMatchObject({ code: "SYNOD_ERR_IDEMPOTENCY_MISMATCH" });
  await write(follower, encodeEngineCommand({ type: "closeSession", session: 1 }));
  expect(await addAt(follower, 2)).toMatchObject({ code: "SYNOD_ERR_SESSION_EXPIRED" });
  expect(counterOf(leader).total).toBe(1);
});

it("a command that needs log time gets a fresh one", async () => {
  const timeOf = async (sequence: number) => ((await addAt(follower, sequence)) as { timeMs: number }).timeMs;
  const before = await timeOf(1);
  await cluster.passes(100);
  expect((await timeOf(2)) - before).toBeCloseTo(100, -1);
});

it("a snapshot brings the counter and its sessions to a member that is far behind", async () => {
  third.kill();
  for (let sequence = 1; sequence <= 400; sequence++) await addAt(leader, sequence);
  await cluster.passes(20_000);
  await third.start();
  let replacements = 0;
  third.member.listen({ replaced: () => (replacements += 1) });
  await cluster.passes(3_000);
  expect([replacements, counterOf(third).total]).toEqual([1, 400]);
  await restart(third, 1);
  await cluster.elect(third);
  expect([await addAt(third, 5), await addAt(third, 401)]).toMatchObject([{ total: 5 }, { total: 401 }]);
});

it("the machine's version rises once all members know it, and then locks the old release out", async () => {
  for (const host of [leader, follower]) await restart(host, 10);
  await cluster.elect(leader);
  await cluster.passes(2_000);
  expect(await addAt(follower, 1)).toMatchObject({ total: 1 });
  await restart(third, 10);
  expect(await addAt(follower, 2)).toMatchObject({ total: 11 });
  await restart(third, 10);
  expect(counterOf(third).total).toBe(11);
  await expect(restart(third, 1)).rejects.toMatchObject({ code: "SYNOD_ERR_VERSION" });
});

it("a difference that only the checksum shows raises the alarm of a fork", async () => {
  counterOf(third).hidden = 1;
  await addAt(leader, 1);
  await cluster.passes(8_000);
  expect(cluster.verdicts).toEqual(["ready !3", "ready !3", "forked"]);
});
