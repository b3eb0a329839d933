import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { type Machine, type MemberOptions, startReplica } from "../../src/replica/index.ts";
import { Scratch } from "../harness/program.ts";

export const KEY = "c4".repeat(32);

/** Plans a cluster in this process. Its members and directories go when the test ends. */
export async function plan(...names: string[]) {
  const scratch = new Scratch();
  onTestFinished(() => scratch.clean());
  const directory = scratch.directory();
  const ports = await freePorts(names.length);
  const addressOf = (name: string): string => `127.0.0.1:${ports[names.indexOf(name)]}`;
  const peers = names.map((name) => `${name}=${addressOf(name)}`).join();
  async function start<S, C, R, Q>(machine: Machine<S, C, R, Q>, name: string, more: Partial<MemberOptions> = {}) {
    const replica = await startReplica(machine, {
      name,
      data: join(directory, name),
      peers,
      key: KEY,
      logLevel: "silent",
      ...more,
    });
    scratch.onClean(() => replica.close());
    return replica;
  }
  async function startThree<S, C, R, Q>(machine: Machine<S, C, R, Q>, third = machine) {
    const all = await Promise.all([start(machine, "a"), start(machine, "b"), start(third, "c")]);
    await Promise.all(all.map((replica) => replica.ready()));
    return all;
  }
  return { directory, peers, addressOf, start, startThree };
}
