import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import type { Status } from "../../../src/api/types.ts";
import { SeparateMembers, SYNOD } from "../../harness/process/separate-members.ts";
import { freePorts } from "../../harness/free-ports.ts";

export const PATIENCE = { timeout: 60_000, interval: 100 };

/** Processes of `synod node --peers` with a key. They end with the test. */
export async function listedMembers(names = ["a", "b", "c"]) {
  const members = await SeparateMembers.create();
  onTestFinished(() => members.remove());
  const { directory } = members;
  const ports = await freePorts(names.length);
  const address = (name: string) => `127.0.0.1:${ports[names.indexOf(name)]}`;
  const url = (name: string) => `http://${address(name)}`;
  const list = (listed = names) => listed.map((name) => `${name}=${address(name)}`).join();
  const status = (name: string) => new MemberClient(url(name), { timeoutMs: 10_000 }).status();

  async function keyDir(digit: string): Promise<string> {
    await mkdir(join(directory, digit));
    await writeFile(join(directory, digit, "current"), digit.repeat(64), { mode: 0o600 });
    return join(directory, digit);
  }
  const key = await keyDir("1");

  async function run(label: string, args: readonly string[]): Promise<string> {
    // A later flag takes the place of an earlier one.
    const unique = new Map(args.map((arg) => [arg.split("=")[0], arg]));
    return (await members.run(label, [...SYNOD, ...unique.values()])).url;
  }

  const argsOf = (name: string) => [
    "node",
    `--name=${name}`,
    `--data=${join(directory, name)}`,
    `--peers=${list()}`,
    `--key-dir=${key}`,
  ];

  async function kill(some?: string[]): Promise<void> {
    const running = members.reachable().filter(({ name }) => some?.includes(name) ?? true);
    await Promise.all(running.map(({ name }) => members.kill(name)));
  }

  return {
    directory,
    key,
    keyDir,
    address,
    url,
    list,
    status,
    run,
    argsOf,
    kill,
    log: (name: string) => members.logOf(name),
    start: (some = names, ...flags: string[]) =>
      Promise.all(some.map((name) => run(name, [...argsOf(name), ...flags]))),
    async loseDisks(some: string[]): Promise<void> {
      await kill(some);
      for (const name of some) await rm(join(directory, name), { recursive: true });
    },
    async waits(name: string, reason: string): Promise<void> {
      await expect.poll(async () => (await status(name)).waiting, PATIENCE).toContain(reason);
      expect((await status(name)).cluster).toBeNull();
    },
    /** Waits until the listed processes are the ready voters of one cluster. Returns its id. */
    async formed(): Promise<string | null> {
      const all = () => Promise.all(names.map(status));
      const voters = new Set((await all()).map(({ id }) => id));
      const cluster = () => all().then((found) => found.map(summary));
      await expect.poll(cluster, PATIENCE).toEqual(names.map(() => ({ ready: true, voters, learners: [] })));
      const [id = null, ...others] = new Set((await all()).map((found) => found.cluster));
      expect(others).toEqual([]);
      return id;
    },
  };
}

function summary({ health, waiting, configuration: { voters, learners } }: Status) {
  return { ready: health.ready, waiting, voters: new Set(voters.map(({ id }) => id)), learners };
}
