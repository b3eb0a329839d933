import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { SynodClient } from "../../src/index.ts";
import { ACCEPT_ALL, ACCESS_FILE } from "../../src/security/access/access-file.ts";
import { ensureKey, writeSecret } from "../../src/security/key-setup.ts";
import { type AgePlan, LIMIT_MIB, NAMES, type OldCluster, writeOldCluster } from "../harness/age/old-cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { STEP_TIMEOUT_MS, untilServing } from "../harness/process/cluster.ts";
import { memberProgram, SeparateMembers } from "../harness/process/separate-members.ts";

const MEMORY = ["--memory-mib", String(LIMIT_MIB)];

export interface OldMembers extends OldCluster {
  readonly members: SeparateMembers;
  readonly ports: readonly number[];
}

/** Members that have old directories, and do not run yet. A concurrent test must pass its own `onTestFinished`. */
export async function oldMembers(
  plan: Omit<AgePlan, "directory" | "addresses">,
  atEnd = onTestFinished,
): Promise<OldMembers> {
  const members = await SeparateMembers.create({ nodeOptions: MEMORY });
  atEnd(() => members.remove());
  const ports = await freePorts(NAMES.length);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  return { members, ports, ...(await writeOldCluster({ ...plan, directory: members.directory, addresses })) };
}

/**
 * Starts real processes, two of them after a start that was killed. Expects that they serve, have lost nothing, and
 * stay within the chart's limit. Returns their highest peak of memory, in MiB.
 */
export async function expectRestart(old: OldMembers): Promise<number> {
  const { members, ports } = old;
  for (const name of NAMES.slice(1)) await killDuringStart(name, members.dataDir(name));
  const etcd = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = old.acknowledged.loginToken === undefined ? [] : await acceptAnonymous(join(members.directory, "key"));
  // The TTL of the lock runs once there is a quorum, so the check does not wait for the third member.
  await members.start(NAMES.slice(0, 1), { ports, flags: [...flags, "--etcd-listen", etcd] });
  await members.start(NAMES.slice(1, 2), { ports: ports.slice(1), flags });
  await expectAcknowledged(old, etcd);
  await members.start(NAMES.slice(2), { ports: ports.slice(2), flags });
  await Promise.all(members.list().map(untilServing));
  const peakMib = Math.max(...NAMES.map((name) => members.peakMibOf(name)));
  const hours = (old.logTimeMs / 3_600_000).toFixed(1);
  process.stdout.write(`a restart after ${hours} hours and ${old.slot} slots took ${Math.round(peakMib)} MiB\n`);
  expect(peakMib).toBeLessThan(LIMIT_MIB);
  return peakMib;
}

/** Returns flags that keep synod's own port open, which etcd's authentication would close to anonymous clients. */
async function acceptAnonymous(keyDir: string): Promise<string[]> {
  await ensureKey(keyDir);
  await writeSecret(join(keyDir, ACCESS_FILE), ACCEPT_ALL);
  return ["--key-dir", keyDir];
}

async function killDuringStart(name: string, data: string): Promise<void> {
  const program = memberProgram(name, data, MEMORY, {
    SYNOD_TEST_HOOK: new URL("kill-in-replay.ts", import.meta.url).href,
  });
  await expect(program.says(/"listening"/).then(() => program.child.kill())).rejects.toThrow();
  expect(await program.ended, program.output).toBe("SIGKILL");
}

async function expectAcknowledged({ members, acknowledged }: OldMembers, etcd: string): Promise<void> {
  const { lock, counters, loginToken } = acknowledged;
  await using client = new SynodClient({ endpoints: members.urls, timeoutMs: STEP_TIMEOUT_MS });
  await (lock === undefined ? client : client.fenced(lock)).put("restarted", "yes");
  // One more write may have been under way.
  for (const [key, count] of Object.entries(counters))
    expect(Number((await client.get(key))?.value), key).toBeOneOf([count, count + 1]);
  if (loginToken === undefined) return;
  const statusWith = async (authorization: string): Promise<number> => {
    const body = JSON.stringify({ key: btoa("visits") });
    return (await fetch(`http://${etcd}/v3/kv/range`, { method: "POST", headers: { authorization }, body })).status;
  };
  expect([await statusWith(loginToken), await statusWith("unknown")]).toEqual([200, 401]);
}
