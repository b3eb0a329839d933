import { expect } from "vitest";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { drawClusterId } from "../../../src/engine/cluster/cluster-id.ts";
import { bootstrapOf, makeBootstrap } from "../../../src/controller/reconcile/bootstrap-config-map.ts";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { STEP_TIMEOUT_MS } from "../../harness/process/cluster.ts";
import type { Testbed } from "./testbed.ts";

/** A new cluster begins with nothing, a state under new revisions, or a state whose revisions go on. */
export type Start = "empty" | "inherited" | "continued";

export interface BootstrapMethod {
  readonly name: string;
  readonly start: Start;
  /** The command of member a, in both clusters. */
  readonly member: (testbed: Testbed) => string;
  readonly needsEtcd?: true;
  /** Runs while the old cluster serves. */
  readonly save?: (testbed: Testbed) => Promise<unknown>;
  readonly keepsDirectory?: true;
  /** Runs when the old cluster is gone. If it begins an empty cluster, it begins the old one too. */
  readonly begin: (testbed: Testbed, member: string) => Promise<void>;
}

const unlisted = ({ at }: Testbed): string => `synod node --name a --data a --listen ${at.a} --etcd-listen ${at.etcd}`;
const node = (testbed: Testbed): string => `${unlisted(testbed)} --without-key --peers a=${testbed.at.a}`;
const dev = ({ at }: Testbed): string => `synod dev --nodes 1 --data a --port ${at.a.split(":")[1]}`;
const etcdPlace = ({ at }: Testbed): string =>
  `--name a --data-dir a --initial-cluster a=http://${at.a} --initial-advertise-peer-urls http://${at.a}`;
const etcd = (testbed: Testbed): string => `etcd ${etcdPlace(testbed)} --listen-peer-urls http://${testbed.at.a}
  --listen-client-urls http://${testbed.at.etcd} --advertise-client-urls http://${testbed.at.etcd}`;
const synodEtcd = (testbed: Testbed): string => `synod ${etcd(testbed)}`;

const backUp = (testbed: Testbed): Promise<string> => testbed.run("synod backup save saved");
const snapshot = (testbed: Testbed): Promise<string> =>
  testbed.run(`etcdctl --endpoints ${testbed.at.etcd} --user root:secret snapshot save saved`);

const again: BootstrapMethod["begin"] = (testbed, member) => testbed.serve(member);
const forced: BootstrapMethod["begin"] = (testbed, member) => testbed.serve(`${member} --force-new-cluster`);

function after(command: (testbed: Testbed) => string): BootstrapMethod["begin"] {
  return (testbed, member) => testbed.run(command(testbed)).then(() => testbed.serve(member));
}

async function restoreThree(testbed: Testbed): Promise<void> {
  const { at } = testbed;
  const place = (name: string): string => `--name ${name} --data ${name} --peers a=${at.a},b=${at.b},c=${at.c}`;
  const member = (name: "a" | "b" | "c"): string => `synod node ${place(name)} --listen ${at[name]} --without-key`;
  for (const name of ["a", "b", "c"]) await testbed.run(`synod backup restore saved ${place(name)}`);
  await testbed.serve(`${member("a")} --etcd-listen ${at.etcd}`, member("b"), member("c"));
}

/** Sends the operator's record to three members without a list. */
async function bootstrapThree(testbed: Testbed, member: string): Promise<void> {
  const { at } = testbed;
  const others = (["b", "c"] as const).map((name) => `synod node --name ${name} --data ${name} --listen ${at[name]}`);
  const client = (address: string) => new MemberClient(`http://${address}`, { timeoutMs: STEP_TIMEOUT_MS });
  const voterAt = async (address: string) => {
    await expect.poll(() => client(address).status()).toMatchObject({ cluster: null });
    const { id, name } = await client(address).status();
    return { id: memberId(id), name, address };
  };
  const send = async (): Promise<void> => {
    const voters = await Promise.all([at.a, at.b, at.c].map(voterAt));
    const configMap = makeBootstrap({ metadata: { name: "demo" } } as PaxosCluster, drawClusterId(), voters);
    const record = bootstrapOf({ ...configMap, metadata: { creationTimestamp: new Date() } });
    for (const { id, address } of voters) await client(address).bootstrap(id, record);
  };
  await Promise.all([testbed.serve(member, ...others), send()]);
}

export function hasOwnApi({ member }: BootstrapMethod): boolean {
  return member !== etcd && member !== synodEtcd;
}

export const BOOTSTRAP_METHODS: readonly BootstrapMethod[] = [
  { name: "synod node --peers", start: "empty", member: node, begin: again },
  { name: "synod dev", start: "empty", member: dev, begin: (testbed, member) => testbed.serveDev(member) },
  { name: "the operator's record", start: "empty", member: unlisted, begin: bootstrapThree },
  { name: "synod etcd on an empty directory", start: "empty", member: synodEtcd, begin: again },
  { name: "real etcd on an empty directory", start: "empty", member: etcd, needsEtcd: true, begin: again },
  {
    name: "synod recover",
    start: "inherited",
    member: node,
    keepsDirectory: true,
    begin: after(() => "synod recover --data a --yes"),
  },
  {
    name: "synod etcd --force-new-cluster",
    start: "inherited",
    member: synodEtcd,
    keepsDirectory: true,
    begin: forced,
  },
  {
    name: "real etcd --force-new-cluster",
    // etcd keeps tokens in memory, but replays a login that its database has not committed yet. It commits every
    // 100 ms, and for a snapshot.
    save: snapshot,
    start: "continued",
    member: etcd,
    needsEtcd: true,
    keepsDirectory: true,
    begin: forced,
  },
  {
    name: "synod backup restore",
    start: "inherited",
    member: node,
    save: backUp,
    begin: after(({ at }) => `synod backup restore saved --data a --name a --address ${at.a}`),
  },
  { name: "synod backup restore --peers", start: "inherited", member: node, save: backUp, begin: restoreThree },
  {
    name: "real etcd after a restore that bumps the revision",
    start: "inherited",
    member: etcd,
    needsEtcd: true,
    save: snapshot,
    begin: after(
      (testbed) => `etcdutl snapshot restore saved ${etcdPlace(testbed)} --bump-revision 1000000 --mark-compacted`,
    ),
  },
  {
    name: "synod import",
    start: "continued",
    member: node,
    needsEtcd: true,
    save: snapshot,
    begin: after(({ at }) => `synod import --from-etcd saved --data a --name a --address ${at.a}`),
  },
  {
    name: "real etcd after a plain restore",
    start: "continued",
    member: etcd,
    needsEtcd: true,
    save: snapshot,
    begin: after((testbed) => `etcdutl snapshot restore saved ${etcdPlace(testbed)}`),
  },
];
