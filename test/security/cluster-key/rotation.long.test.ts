import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SynodClient } from "../../../src/client/client.ts";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { fetchWith, readBody } from "../../../src/security/credentials/authenticated-fetch.ts";
import { fingerprint, parseKey } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { STEP_TIMEOUT_MS } from "../../harness/process/cluster.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { Program } from "../../harness/program.ts";
import { FILES, KEY, keys as oldKeys, SecureCluster } from "../access/secure-cluster.ts";

const NAMES = ["a", "b", "c"];
const NEW_KEY = "5c".repeat(32);
const keys = new KeyRing([parseKey(NEW_KEY, "the test"), parseKey(KEY, "the test")]);
const MINUTE = { timeout: 60_000 };

it.each(["with previous, as in the guide", "in one step"])(
  "a key that is replaced %s stops working once all members have the new one, and costs no election and no lock",
  async (way) => {
    const cluster = await SecureCluster.create(FILES);
    const { members } = cluster;
    onTestFinished(() => members.remove());
    const keyDirOf = (name: string): string => join(members.directory, `key-${name}`);
    for (const name of [...NAMES, "command"]) await cp(cluster.keyDir, keyDirOf(name), { recursive: true });
    for (const name of NAMES) await members.add(name, ["--key-dir", keyDirOf(name), "--election-timeout-ms", "1500"]);
    await cluster.bootstrap();
    const statuses = () =>
      Promise.all(members.urls.map((url) => new MemberClient(url, { keys, timeoutMs: STEP_TIMEOUT_MS }).status()));
    const accepted = async () => (await statuses()).map((status) => status.keys.length);
    const ballots = async () => (await statuses()).map(({ ballot }) => ballot);
    const linkEvents = () => NAMES.map((name) => members.logOf(name).match(/link (up|down)/g)?.length);

    const env = { SYNOD_KEY_DIR: keyDirOf("command"), SYNOD_ENDPOINT: members.urls.join() };
    const lock = new Program([...SYNOD, "lock", "job", "--ttl", "5", "--", "sh", "-c", "echo held; read _"], env);
    onTestFinished(() => void lock.child.kill("SIGKILL"));
    await lock.says(/held/);
    const oldStream = await fetchWith({ keys: oldKeys })(`${cluster.url}/v1/watch?prefix=`, {});
    expect(oldStream.status).toBe(200);
    const [ballotsBefore, linkEventsBefore] = [await ballots(), linkEvents()];

    const replace = async (name: string): Promise<void> => {
      if (way !== "in one step") await writeFile(join(keyDirOf(name), "previous"), KEY);
      await writeFile(join(keyDirOf(name), "current"), NEW_KEY);
    };
    for (const name of ["command", "a", "b"]) await replace(name);
    await expect.poll(accepted).toEqual([2, 2, 1]);
    for (const name of ["command", "a", "b"]) await rm(join(keyDirOf(name), "previous"), { force: true });
    // c still needs the old key, so the others keep it for longer than they otherwise would.
    await new Promise((resolve) => setTimeout(resolve, 13_000));
    expect(await accepted()).toEqual([2, 2, 1]);

    await replace("c");
    await expect.poll(async () => (await statuses())[2]?.keys[0]).toBe(fingerprint(parseKey(NEW_KEY, "")));
    // To empty the file removes its key too.
    await writeFile(join(keyDirOf("c"), "previous"), "");
    await expect.poll(accepted, MINUTE).toEqual([1, 1, 1]);
    expect(String(await readBody(oldStream))).toContain("SYNOD_ERR_STOPPING");
    for (const url of members.urls)
      await expect(cluster.admin(url).status()).rejects.toMatchObject({ code: "SYNOD_ERR_UNTRUSTED" });

    // The lock's lease would end within its TTL if the command could not connect again.
    await new Promise((resolve) => setTimeout(resolve, 7_000));
    await using client = new SynodClient({ endpoints: members.urls, credentials: { key: NEW_KEY } });
    expect(await client.leader("job")).not.toBeNull();
    lock.child.stdin?.end("\n");
    expect(await lock.ended, lock.output).toBe(0);
    expect(await ballots()).toEqual(ballotsBefore);
    expect(linkEvents()).toEqual(linkEventsBefore);
  },
);
