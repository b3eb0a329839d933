// `npm run bench replica`: a replicated counter against the embedded store. Each member has a process of its own.
import { fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type MemberOptions, startMember } from "synod/embedded";
import { defineMachine, startReplica } from "synod/replica";
import { freePorts } from "../test/harness/free-ports.ts";
import { inTemporaryDirectory } from "../tools/programs.ts";

const CALLERS = 100;
const PLAYERS = 100_000;
const NAMES = ["a", "b", "c"];
const PATIENT = { timeoutMs: 120_000 };

/** Each starts a member, and returns what a caller repeats. */
const LOADS: Record<string, (options: MemberOptions) => Promise<(caller: number) => Promise<unknown>>> = {
  async "counter, own machine"(options) {
    const counter = defineMachine({ initial: { count: 0 }, apply: (state, by: number) => (state.count += by) });
    const replica = await startReplica(counter, options);
    await replica.ready();
    return () => replica.execute(1);
  },
  async "puts, embedded store"(options) {
    const { client } = await startMember(options);
    await client.get("count", PATIENT);
    return (caller) => client.put(`key-${caller}`, "1");
  },
  async "counter, with update"(options) {
    const client = (await startMember(options)).client.json<number>();
    await client.get("count", PATIENT);
    return () => client.update("count", (count) => (count ?? 0) + 1, PATIENT);
  },
  async "leaderboard of 100,000"(options) {
    const board = defineMachine({
      initial: new Map<string, number>(),
      apply(scores, player: string) {
        while (scores.size < PLAYERS) scores.set(`player-${scores.size}`, 0);
        scores.set(player, (scores.get(player) ?? 0) + 1);
      },
    });
    const replica = await startReplica(board, options);
    await replica.execute("player-0", PATIENT);
    return () => replica.execute(`player-${Math.floor(Math.random() * PLAYERS)}`);
  },
};

/** The callers are spread over all members, so it does not matter which one leads. */
async function serve(load: string, options: MemberOptions): Promise<void> {
  process.on("disconnect", () => process.exit());
  const call = await LOADS[load]?.(options);
  const callers = [...Array(CALLERS).keys()].filter((caller) => NAMES[caller % NAMES.length] === options.name);
  process.on("message", async (seconds: number) => {
    const endMs = performance.now() + 1_000 * seconds;
    let done = 0;
    await Promise.all(
      callers.map(async (caller) => {
        for (await call?.(caller); performance.now() < endMs; await call?.(caller)) done += 1;
      }),
    );
    process.send?.(done / seconds);
  });
  process.send?.(0);
}

/** The calls a second on a new cluster, after a warm-up of half the time. */
async function measure(load: string, seconds: number, directory: string): Promise<number> {
  const ports = await freePorts(3);
  const peers = NAMES.map((name, index) => `${name}=127.0.0.1:${ports[index]}`).join();
  const shared = { peers, key: randomBytes(32).toString("hex"), memoryMib: 1_024, logLevel: "error" };
  const members = NAMES.map((name) =>
    fork(import.meta.filename, [load, JSON.stringify({ ...shared, name, data: join(directory, name) })]),
  );
  const exits = members.map((member) => once(member, "exit"));
  const died = Promise.race(exits).then(() => Promise.reject(new Error(`A member has ended during "${load}".`)));
  const answers = () => Promise.race([died, Promise.all(members.map((member) => once(member, "message")))]);
  const runFor = (time: number) => (members.forEach((member) => member.send(time)), answers());
  try {
    await answers();
    await runFor(seconds / 2);
    return Math.round((await runFor(seconds)).reduce((sum, [rate]) => sum + rate, 0));
  } finally {
    for (const member of members) member.kill("SIGKILL");
    await Promise.all(exits);
  }
}

const { values, positionals } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, seconds: { type: "string", default: "4" } },
  allowPositionals: process.send !== undefined,
});
if (positionals[0] !== undefined) await serve(positionals[0], JSON.parse(positionals[1] ?? ""));
else {
  const rows = Object.keys(LOADS).map((load) => ({ load, rates: [] as number[] }));
  console.log(`Calls a second, with ${CALLERS} callers on ${NAMES.length} members:`);
  for (let round = 0; round < Number(values.rounds); round++)
    for (const { load, rates } of round % 2 === 0 ? rows : rows.toReversed())
      rates.push(await inTemporaryDirectory((directory) => measure(load, Number(values.seconds), directory)));
  const [counter = 0, puts = 0] = rows.map(({ load, rates }) => {
    const median = rates.toSorted((a, b) => a - b)[rates.length >> 1];
    console.log(`${load.padEnd(24)} median ${String(median).padStart(7)}   rounds ${rates.join(", ")}`);
    return median;
  });
  console.log(`The counter takes ${(counter / puts).toFixed(2)} times the puts. The goal is at least 1.`);
  process.exitCode = counter >= puts ? 0 : 1;
}
