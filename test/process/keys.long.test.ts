import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { fingerprint } from "../../src/security/cluster-key/key.ts";
import { key, keyText } from "../security/cluster-key/keys.ts";
import { type Program, Scratch } from "../harness/program.ts";
import { until } from "../harness/process/cluster.ts";
import { call, get, put } from "../harness/process/http.ts";
import {
  memberProgram,
  type SeparateMember,
  SeparateMembers,
  synod as run,
} from "../harness/process/separate-members.ts";
import { bootstrapCluster } from "../../src/local/bootstrap-cluster.ts";
import { KeyRing } from "../../src/security/cluster-key/key-ring.ts";

const scratch = new Scratch();

afterAll(() => scratch.clean());

const synod = (...args: readonly string[]) => run(args);

/** A member with a key directory of its own. */
interface Process extends SeparateMember {
  readonly keyDir: string;
  keys(texts: { readonly current: string; readonly previous?: string }): Promise<void>;
}

async function processes(names: readonly string[], flags: readonly string[] = []) {
  const members = await SeparateMembers.create();
  scratch.onClean(() => members.remove());
  const start = async (name: string): Promise<Process> => {
    const keyDir = join(members.directory, `${name}-key`);
    const keys: Process["keys"] = async (texts) => {
      for (const [file, text] of Object.entries(texts)) await writeFile(join(keyDir, file), text);
    };
    await mkdir(keyDir);
    await keys({ current: keyText(1) });
    return { ...(await members.add(name, ["--key-dir", keyDir, ...flags])), keyDir, keys };
  };
  return { directory: members.directory, all: await Promise.all(names.map(start)) };
}

const found = (members: readonly Process[], keys: KeyRing | null = new KeyRing([key(1)])): Promise<void> =>
  bootstrapCluster(
    members.map(({ url }) => url),
    { keys, timeoutMs: 20_000 },
  );

const ready = (one: Process): Promise<void> =>
  until(`${one.name} is ready`, async () => {
    const { status, body } = await call(`${one.url}/readyz`);
    return status === 200 ? null : body;
  });

it("bootstrap and membership changes need the cluster key, and the key can be rotated without downtime", async () => {
  const { all } = await processes(["m1", "m2", "m3", "m4"], ["--heartbeat-ms", "100", "--election-timeout-ms", "600"]);
  const [m1, m2, m3, m4] = all as [Process, Process, Process, Process];
  const voters = all.slice(0, 3);
  await expect(found(voters, null)).rejects.toMatchObject({ code: "SYNOD_ERR_UNTRUSTED" });
  await found(voters);
  await Promise.all(voters.map(ready));
  expect(await put(m1.url, "k", "before")).toMatchObject({ status: 200 });

  const add = ["member", "add", new URL(m4.url).host, "--endpoint", m1.url];
  expect(await synod(...add)).toMatchObject({ code: 1, output: expect.stringContaining("SYNOD_ERR_UNTRUSTED") });
  expect(await synod(...add, "--key-dir", m1.keyDir)).toMatchObject({ code: 0 });
  await ready(m4);

  const load = { on: true, written: 0 };
  const loaded = (async (): Promise<void> => {
    for (; load.on; load.written += 1) {
      expect(await put([m1, m3, m4][load.written % 3]?.url ?? "", "k", String(load.written))).toMatchObject({
        status: 200,
      });
    }
  })();
  const names = [fingerprint(key(2)), fingerprint(key(1))];
  const accepting =
    (wanted: readonly string[]) =>
    async (one: Process): Promise<void> => {
      await until(`${one.name} accepts ${wanted.join(" ")}`, async () => {
        const { keys } = await one.status();
        return wanted.every((name) => keys.includes(name)) ? null : keys.join(" ");
      });
    };
  // The members get the new key one after the other, as kubelets update a Secret. Meanwhile restart one that has only
  // the old key.
  for (const one of all) {
    await one.keys({ current: keyText(2), previous: keyText(1) });
    await accepting(names)(one);
    if (one !== m1) continue;
    await m2.stop();
    await m2.start();
    await ready(m2);
    expect((await m2.status()).keys).toEqual([names[1]]);
  }
  for (const one of all) await rm(join(one.keyDir, "previous"));
  load.on = false;
  await loaded;
  expect(load.written).toBeGreaterThan(20);
  for (const one of all) {
    const { peers } = await one.status();
    expect(peers.map(({ link, refused }) => ({ link, refused }))).toEqual(
      peers.map(() => ({ link: "up", refused: null })),
    );
  }

  // A member that restarts with only the new key can join the others. A member with a wrong key cannot.
  await m3.stop();
  await m3.start();
  await ready(m3);
  expect((await m3.status()).keys).toEqual([names[0]]);
  await m3.stop();
  await m3.keys({ current: keyText(9) });
  await m3.start();
  await until("m3 is refused", async () => {
    const peers = (await m3.status()).peers.map(({ link, refused }) => `${link} ${refused}`);
    return peers.every((peer) => /^(down|dialing) .*key/.test(peer)) ? null : peers.join(", ");
  });
  expect((await get(m1.url, "k")).body).toContain(String(load.written - 1));
});

it("a removed member can be reset with the cluster key, and restarts as a new member", async () => {
  const { all } = await processes(["m1", "m2"]);
  const [m1, m2] = all as [Process, Process];
  const keyFlags = ["--key-dir", m1.keyDir];
  await found(all);
  await Promise.all(all.map(ready));
  const { id: memberId } = await m2.status();
  const reset = ["member", "reset", memberId, "--endpoint", m2.url];
  expect(await synod(...reset)).toMatchObject({ code: 1, output: expect.stringContaining("SYNOD_ERR_UNTRUSTED") });
  expect(await synod(...reset, ...keyFlags)).toMatchObject({
    code: 1,
    output: expect.stringContaining("SYNOD_ERR_MEMBER_NEEDED"),
  });
  expect(await synod("member", "remove", memberId, "--endpoint", m1.url, ...keyFlags)).toMatchObject({ code: 0 });
  await m2.untilRole("removed");
  expect(await synod(...reset, ...keyFlags)).toMatchObject({ code: 0 });
  expect(await m2.exited()).toBe(75);
  await m2.start();
  const reborn = await m2.status();
  expect(reborn).toMatchObject({ cluster: null, configuration: { voters: [] } });
  expect(reborn.id).not.toBe(memberId);
  expect(await synod("member", "add", new URL(m2.url).host, "--endpoint", m1.url, ...keyFlags)).toMatchObject({
    code: 0,
  });
  await ready(m2);
});

it("with --wait-for-directory a second process waits until the first releases the data directory, or until its timeout", async () => {
  const {
    directory,
    all: [m1],
  } = await processes(["m1"]);
  const twin = (...flags: readonly string[]): Program => memberProgram("m1", join(directory, "m1"), flags);
  const hasty = twin();
  expect(await hasty.ended).toBe(1);
  expect(hasty.output).toContain("SYNOD_ERR_DIRECTORY_LOCKED");

  const impatient = twin("--wait-for-directory", "1");
  await impatient.says(/waiting for it to end/);
  expect(await impatient.ended).toBe(1);
  expect(impatient.output).toContain("SYNOD_ERR_DIRECTORY_LOCKED");

  const stopped = twin("--wait-for-directory", "120");
  await stopped.says(/waiting for it to end/);
  stopped.child.kill("SIGTERM");
  expect(await stopped.ended).toBe(0);

  const patient = twin("--wait-for-directory", "120");
  scratch.onClean(async () => {
    patient.child.kill("SIGKILL");
    await patient.ended;
  });
  await patient.says(/waiting for it to end/);
  const { id: memberId } = await (m1 as Process).status();
  await m1?.kill();
  await patient.says(/"synod":"listening"/);
  const url = /"url":"(http:[^"]+)"/.exec(patient.output)?.[1] ?? "";
  expect(JSON.parse((await call(`${url}/v1/status`)).body)).toMatchObject({ id: memberId });
});
