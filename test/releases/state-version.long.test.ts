// The update of a cluster that the previous release has held at state version 1.
import { join } from "node:path";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { readBackup } from "../../src/backup/archive/backup-location.ts";
import { RawClient } from "../../src/client/raw-client.ts";
import { readHistory } from "../../src/console/server/history.ts";
import { Reader } from "../../src/console/server/reader.ts";
import { keyFromText } from "../../src/store/key.ts";
import { NAMES } from "../fixtures/members.ts";
import { holdLock } from "../harness/hold-lock.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { INSTALL_MS } from "../support/private-clone.ts";
import { type Build, buildRelease, THIS_BUILD } from "./builds.ts";
import { MixedCluster, RULES } from "./mixed-cluster.ts";

const HELD = ["--hold-state-version", "1"];

let previous: Build;
beforeAll(async () => {
  previous = await buildRelease();
}, INSTALL_MS);

it("a held cluster is updated under load with a way back, rises once the hold is lifted, and is restored before and after", async () => {
  const cluster = await MixedCluster.create({ tls: true });
  const { members, security } = cluster;
  await cluster.start(previous, NAMES, HELD);
  await security.setAccess({ clients: "Require", rules: RULES });
  const [oldClient, client] = [cluster.client(previous), cluster.client(THIS_BUILD)];
  const archive = join(members.directory, "archive");
  const isArchived = () => security.untilAll(({ archive, revision }) => archive?.revision === revision);
  const oldArchiver = cluster.command(previous, "backup", "run", archive);
  const before = await oldClient.put("before", "");
  await isArchived();
  oldArchiver.child.kill();
  await oldArchiver.ended;
  cluster.command(THIS_BUILD, "backup", "run", archive);

  const lock = await holdLock(oldClient, "held", { ttlMs: STEP_TIMEOUT_MS });
  const done = new AbortController();
  let writes = 0;
  // Each write depends on the last, so one that is lost or executed twice fails. Keys with a TTL expire meanwhile.
  const load = [lock.client, client].map(async (writer, number) => {
    for (let prevRevision = 0; !done.signal.aborted; writes++) {
      prevRevision = (await writer.put(`load/${number}`, "", { prevRevision })).revision;
      if (writes % 50 === 0) await writer.put(`ttl/${writes}`, "", { ttlMs: 1_000 });
    }
  });
  const roll = async (build: Build, flags: readonly string[], stateVersion: number): Promise<void> => {
    for (const name of NAMES) {
      await members.stop(name);
      await cluster.start(build, [name], flags);
      const goal = writes + 100;
      await Promise.race([expect.poll(() => writes).toBeGreaterThan(goal), ...load]);
    }
    await security.untilAll((status) => status.stateVersion === stateVersion);
  };
  await roll(THIS_BUILD, HELD, 1);
  await client.put("held back", "");
  await roll(previous, HELD, 1);
  await roll(THIS_BUILD, [], 2);
  const after = await oldClient.put("after", "");
  done.abort();
  await Promise.all([...load, lock.confirm()]);

  const known = { author: "token:all", timeMs: expect.any(Number) };
  const unknown = { author: undefined, timeMs: undefined };
  for (const name of NAMES) {
    const entries = ["before", "held back", "after"].map((key) => cluster.client(THIS_BUILD, [name]).get(key));
    expect(await Promise.all(entries)).toMatchObject([unknown, unknown, known]);
    expect(await security.admin(`http://${cluster.address(name)}`).status()).toMatchObject({
      fence: null,
      health: { ready: true },
    });
  }
  expect(await cluster.run(THIS_BUILD, "kv", "history", "before")).toMatch(/Author: unknown\nTime: +unknown/);
  expect(await cluster.run(THIS_BUILD, "locks")).toMatch(/held +lock +holds +unknown/);

  // A replay compares its checksum with the one that a member of either release recorded for each entry.
  await expect
    .poll(async () => (await security.admin().status()).archive?.revision)
    .toBeGreaterThanOrEqual(after.revision);
  const [early, late] = [await readBackup(archive, before), await readBackup(archive, after)];
  expect([early.state.version, early.state.get(keyFromText("after"))]).toEqual([1, null]);
  expect(late.state.get(keyFromText("after"))).toMatchObject(known);
  for (const [{ revision }, expected] of [
    [before, [unknown, null]],
    [after, [unknown, known]],
  ] as const) {
    const restored = await MixedCluster.create({ tls: true });
    for (const name of NAMES)
      await restored.run(
        THIS_BUILD,
        "backup",
        "restore",
        archive,
        "--revision",
        `${revision}`,
        "--name",
        name,
        "--data",
        name,
        ...restored.flags,
      );
    await restored.start(THIS_BUILD);
    await restored.security.setAccess({ rules: RULES });
    expect(await Promise.all(["before", "after"].map((key) => restored.client(THIS_BUILD).get(key)))).toMatchObject(
      expected,
    );
    await restored.members.stopAll();
  }
});

it("held members of either release tell the history and the usage, without times and authors", async () => {
  const cluster = await MixedCluster.create({ tls: false });
  await Promise.all([cluster.start(THIS_BUILD, ["a"], HELD), cluster.start(previous, ["b", "c"], HELD)]);
  const client = cluster.client(THIS_BUILD);
  for (const name of ["first", "second"]) await client.put("large", `${name}\n`.padEnd(10_000, "x"));
  await client.put("gone", "soon");
  const { revision } = await client.delete("gone");
  for (const name of ["a", "b"]) {
    const endpoint = cluster.address(name);
    const [history, usage] = await Promise.all([
      cluster.run(THIS_BUILD, "kv", "history", "large", "--endpoint", endpoint),
      cluster.run(THIS_BUILD, "usage", "--endpoint", endpoint),
    ]);
    const lines = history.match(/^ *[-+] (first|second)$/gm)?.map((line) => line.trim());
    expect(lines).toEqual(["- first", "+ second", "+ first"]);
    expect(history).toContain("no write in it has a time");
    expect(usage).toMatch(/FILLED BY +BYTES\n\(unknown\) +10,\d{3}\n/);

    const raw = new RawClient({ endpoints: [endpoint] });
    onTestFinished(() => raw.calls.close());
    const reader = new Reader(raw, [""]);
    await reader.confirm();
    const { latest } = await readHistory(reader, keyFromText("gone"), 0);
    expect(latest).toEqual({ versions: [], end: "created", deletion: { revision } });
  }
});
