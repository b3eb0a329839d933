import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { defineMachine } from "../../src/replica/index.ts";
import { ROOT } from "../../tools/programs.ts";
import { Program } from "../harness/program.ts";
import { KEY, plan } from "./replicas.ts";

/** The result is always undefined, so only the state shows the factor. */
const adding = (factor: number) =>
  defineMachine({
    initial: { total: 0 },
    apply: (state, by: number) => void (state.total += factor * by),
    queries: { total: (state) => state.total },
  });

it("a replica that is killed a second after a command refuses a changed apply", async () => {
  const { directory, peers, start } = await plan("a");
  writeFileSync(
    join(directory, "main.mts"),
    `import { startReplica } from ${JSON.stringify(join(ROOT, "src/replica/index.ts"))};
    const machine = { initial: { total: 0 }, apply: (state, by) => void (state.total += by) };
    const replica = await startReplica(machine, ${JSON.stringify({ name: "a", data: "a", peers, key: KEY })});
    await replica.execute(100);
    setTimeout(() => process.kill(process.pid, "SIGKILL"), 1_000);`,
  );
  expect(await new Program([process.execPath, "main.mts"], {}, directory).ended).toBe("SIGKILL");
  const changed = await start(adding(2), "a");
  changed.on("warning", () => {});
  await expect(changed.ready()).rejects.toMatchObject({ code: "SYNOD_ERR_FENCED" });
  await changed.close();
  expect(await (await start(adding(1), "a")).query.total()).toBe(100);
});

it("a command that one member ran with wrong code loses, although the third member was stopped", async () => {
  const { start, startThree } = await plan("a", "b", "c");
  const [first, b, c] = await startThree(adding(1));
  await c.close();
  await first.close();
  const a = await start(adding(2), "a");
  await a.execute(100);
  await b.query.total();
  await Promise.all([a.close(), b.close()]);
  const again = [await start(adding(1), "a"), await start(adding(1), "c")];
  await expect.poll(() => again[1]?.queryWith({ consistency: "local", timeoutMs: 200 }).total()).not.toBe(0);
  again.push(await start(adding(1), "b"));
  for (const replica of again) replica.on("warning", () => {});
  const totals = () => Promise.all(again.map((replica) => replica.query.total()));
  await expect.poll(totals, { timeout: 60_000 }).toEqual([100, 100, 100]);
});
