import { hostname } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { startCluster } from "../../src/local/testing/index.ts";
import { Program } from "../harness/program.ts";
import { serve } from "../support/serve.ts";
import { REPOSITORY } from "./commands.ts";
import { type Delivery, FLAWLESS, Witness } from "./witness.ts";

const COMMAND = [process.execPath, "--conditions=synod-source", "examples/share-work/main.ts"];
const BEYOND_TTL_MS = 14_000;
const QUEUES = new Set(["a", "b", "c", "d", "e", "f", "reports"]);

const nameOf = ({ child }: Program): string => `${hostname()}-${child.pid}`;

async function stop(replica: Program): Promise<void> {
  replica.child.kill("SIGTERM");
  expect(await replica.ended, replica.output).toBe(0);
}

/** Three replicas under load. */
async function deploy() {
  const cluster = await startCluster({ members: 3 });
  onTestFinished(() => cluster.close());
  const witness = new Witness();
  const env = { SYNOD_ENDPOINT: cluster.endpoints.join(), RECEIVER: await serve(witness.receive) };
  const stopLoad = witness.load(cluster.client);
  onTestFinished(stopLoad);
  const start = async (): Promise<Program> => {
    const replica = new Program(COMMAND, env, REPOSITORY);
    onTestFinished(() => void replica.child.kill("SIGKILL"));
    await replica.says(/delivers jobs/);
    return replica;
  };
  /** Resolves with the next such delivery, which goes on until `finish` is called. */
  const hold = (isWanted: (delivery: Delivery) => boolean) =>
    new Promise<Delivery & { finish(): void }>((resolve) => {
      witness.onDelivery = async (delivery) => {
        if (!isWanted(delivery)) return;
        witness.onDelivery = () => {};
        await new Promise<void>((finish) => resolve({ ...delivery, finish }));
      };
    });
  const verdict = async () => {
    await stopLoad();
    await expect.poll(async () => (await cluster.client.range("jobs/")).count).toBe(0);
    return witness.verdict();
  };
  return { client: cluster.client, witness, replicas: await Promise.all([1, 2, 3].map(start)), start, hold, verdict };
}

it("20 rolling restarts cause no overlap, no repeated job and no lost one", { timeout: 1_200_000 }, async () => {
  const { replicas, start, hold, verdict } = await deploy();
  for (let round = 0; round < 20; round++) {
    for (const [index, old] of replicas.entries()) {
      // Some deploys start the new replica first, and some stop the old one first.
      const early = round % 2 === 0 ? await start() : null;
      const { finish } = await hold(({ replica, queue }) => replica === nameOf(old) && queue !== "reports");
      const jobMs = round === 10 && index === 0 ? BEYOND_TTL_MS : 0;
      await Promise.all([stop(old), pause(jobMs).then(finish)]);
      expect(old.output).not.toMatch(/Error/);
      replicas[index] = early ?? (await start());
    }
  }
  const found = await verdict();
  console.log(JSON.stringify(found));
  expect(found).toMatchObject({ ...FLAWLESS, replicas: 63 });
  expect(found.reports).toBeGreaterThan(2);
});

it.each([
  ["SIGKILL", "a"],
  ["SIGKILL", "reports"],
  ["SIGSTOP", "a"],
  ["SIGSTOP", "reports"],
] as const)("after %s in a job of the queue %s, only the next owner writes", async (signal, queue) => {
  const { client, witness, replicas, hold, verdict } = await deploy();
  const first = await hold((delivery) => delivery.queue === queue);
  const victim = replicas.find((replica) => nameOf(replica) === first.replica) as Program;
  const key = queue === "reports" ? "last-report" : first.job;
  victim.child.kill(signal);
  const delivered = witness.deliveries.length;
  const before = await client.get(key);
  first.finish();

  const second = await hold(({ job }) => job === first.job);
  expect(second.token).toBeGreaterThan(first.token);
  if (signal === "SIGSTOP") {
    // The victim may be frozen just before a delivery in another of its queues. The witness can refuse that delivery
    // only after it has seen the next owner's token there.
    const byOthers = () => witness.deliveries.slice(delivered).filter(({ replica }) => replica !== first.replica);
    await expect.poll(() => new Set(byOthers().map(({ queue }) => queue))).toEqual(QUEUES);
    // The victim finds its response, and goes on to its write. Then it asks for work again.
    const { length } = victim.output;
    victim.child.kill("SIGCONT");
    await expect.poll(() => victim.output.slice(length)).toContain("owns partition");
    await stop(victim);
  }
  expect(await client.get(key)).toEqual(before);
  second.finish();
  await expect.poll(() => client.get(key)).not.toEqual(before);

  const { overlaps, lost, repeated } = await verdict();
  expect({ overlaps, lost }).toEqual({ overlaps: [], lost: [] });
  // Only the jobs that the victim was running are repeated: at most one of each queue.
  const interrupted = witness.deliveries.filter(
    ({ job, replica }) => repeated.includes(job) && replica === first.replica,
  );
  expect(new Set(interrupted.map(({ queue }) => queue)).size).toBe(repeated.length);
});
