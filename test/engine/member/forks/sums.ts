import { writeSessionToken } from "../../../../src/engine/state/commands.ts";
import { adapt, COMMAND, type UserState } from "../../../../src/replica/adapter.ts";
import type { ApplyContext } from "../../../../src/replica/machine.ts";
import { encode } from "../../../../src/replica/state/encoding.ts";
import { ForkCluster, type Host } from "./cluster.ts";

export type Sum = { total: number };
type Code = Host["machine"];

export const code = (apply: (state: Sum, by: number, context: ApplyContext) => unknown, version = 1): Code =>
  adapt({ initial: { total: 0 }, version, apply });
export const RIGHT = code((state, by) => ((state.total += by), by));
export const NEXT = code((state, by, { version }) => ((state.total += by * version), by), 2);
export const WRONG = {
  result: code((state, by) => ((state.total += 2 * by), 2 * by), 2),
  state: code((state, by) => ((state.total += 2 * by), by), 2),
  rejection: code(() => JSON.parse(""), 2),
};
export const ENDS = ["stop", "kill"] as const;
export const ALL_READY = ["ready", "ready", "ready"];

export const totalOf = ({ member }: Host): number => (member.state as UserState).read((state) => (state as Sum).total);
export const snapshotsOf = ({ disk }: Host): string[] => disk.paths().filter((path) => path.endsWith(".snap"));

/** A cluster with the right code, and a total of 100 that every disk knows to be confirmed. */
export async function running(size = 3, spares = 0) {
  const cluster = new ForkCluster(size + spares, size);
  const [a, b, c] = cluster.hosts as [Host, Host, Host];
  for (const host of cluster.hosts) host.machine = RIGHT;
  await cluster.start(...cluster.hosts.slice(0, size));
  await cluster.elect(a);
  const write = ({ member }: Host, command: Uint8Array) =>
    cluster.answer((done) => member.writes.submit(command, done));
  await write(
    a,
    encode({ total: 0 }, "initial", (head) => head.u8(COMMAND.start).u32(1)),
  );
  const { session } = (await write(a, Uint8Array.of(COMMAND.openSession))) as { session: number };
  let sequence = 0;
  /** Returns the outcome, or the code of an error. */
  function add(host: Host, by: number, { again = false } = {}) {
    const token = { session, sequence: again ? sequence : ++sequence, acknowledged: sequence - 1 };
    const command = encode(by, "command", (head) => writeSessionToken(head.u8(COMMAND.execute), token).u53(0).u53(0));
    return write(host, command) as Promise<string | { outcome: Uint8Array }>;
  }
  async function deploy(host: Host, machine: Code, end: (typeof ENDS)[number] = "stop") {
    await host[end]();
    host.machine = machine;
    await cluster.start(host);
  }
  /** Makes `host` differ twice, so that it has used its one repair. Adds 2. */
  async function outvote(host: Host, machine = WRONG.result) {
    await deploy(host, machine);
    for (let round = 0; round < 2; round++) await add(a, 1).then(() => cluster.passes(8_000));
  }
  await add(a, 100);
  await cluster.passes(35_000);
  return { cluster, a, b, c, add, deploy, outvote, totals: () => cluster.hosts.map(totalOf) };
}
