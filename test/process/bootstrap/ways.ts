import { expect } from "vitest";
import { MemberClient } from "../../../src/engine/calls/member-client.ts";
import { drawClusterId } from "../../../src/engine/cluster/cluster-id.ts";
import { bootstrapOf, makeBootstrap } from "../../../src/controller/reconcile/bootstrap-config-map.ts";
import type { PaxosCluster } from "../../../src/controller/resource/paxos-cluster.ts";
import { memberId } from "../../../src/paxos/ids.ts";
import { STEP_TIMEOUT_MS } from "../../harness/process/cluster.ts";
import type { Site } from "./site.ts";

/** A new cluster begins with nothing, a state under new revisions, or a state whose revisions go on. */
export type Start = "empty" | "inherited" | "continued";

export interface Way {
  readonly name: string;
  readonly start: Start;
  /** The command of member a, in both clusters. */
  readonly member: (site: Site) => string;
  readonly needsEtcd?: true;
  /** Runs while the old cluster serves. */
  readonly save?: (site: Site) => Promise<unknown>;
  readonly keepsDirectory?: true;
  /** Runs when the old cluster is gone. If it begins an empty cluster, it begins the old one too. */
  readonly begin: (site: Site, member: string) => Promise<void>;
}

const unlisted = ({ at }: Site): string => `synod node --name a --data a --listen ${at.a} --etcd-listen ${at.etcd}`;
const node = (site: Site): string => `${unlisted(site)} --without-key --peers a=${site.at.a}`;
const dev = ({ at }: Site): string => `synod dev --nodes 1 --data a --port ${at.a.split(":")[1]}`;
const etcdPlace = ({ at }: Site): string =>
  `--name a --data-dir a --initial-cluster a=http://${at.a} --initial-advertise-peer-urls http://${at.a}`;
const etcd = (site: Site): string => `etcd ${etcdPlace(site)} --listen-peer-urls http://${site.at.a}
  --listen-client-urls http://${site.at.etcd} --advertise-client-urls http://${site.at.etcd}`;
const synodEtcd = (site: Site): string => `synod ${etcd(site)}`;

const backUp = (site: Site): Promise<string> => site.run("synod backup save saved");
const snapshot = (site: Site): Promise<string> =>
  site.run(`etcdctl --endpoints ${site.at.etcd} --user root:secret snapshot save saved`);

const again: Way["begin"] = (site, member) => site.serve(member);
const forced: Way["begin"] = (site, member) => site.serve(`${member} --force-new-cluster`);

function after(command: (site: Site) => string): Way["begin"] {
  return (site, member) => site.run(command(site)).then(() => site.serve(member));
}

async function restoreThree(site: Site): Promise<void> {
  const { at } = site;
  const place = (name: string): string => `--name ${name} --data ${name} --peers a=${at.a},b=${at.b},c=${at.c}`;
  const member = (name: "a" | "b" | "c"): string => `synod node ${place(name)} --listen ${at[name]} --without-key`;
  for (const name of ["a", "b", "c"]) await site.run(`synod backup restore saved ${place(name)}`);
  await site.serve(`${member("a")} --etcd-listen ${at.etcd}`, member("b"), member("c"));
}

/** Sends the operator's record to three members without a list. */
async function bootstrapThree(site: Site, member: string): Promise<void> {
  const { at } = site;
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
  await Promise.all([site.serve(member, ...others), send()]);
}

export function hasOwnApi({ member }: Way): boolean {
  return member !== etcd && member !== synodEtcd;
}

export const WAYS: readonly Way[] = [
  { name: "synod node --peers", start: "empty", member: node, begin: again },
  { name: "synod dev", start: "empty", member: dev, begin: (site, member) => site.serveDev(member) },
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
      (site) => `etcdutl snapshot restore saved ${etcdPlace(site)} --bump-revision 1000000 --mark-compacted`,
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
    begin: after((site) => `etcdutl snapshot restore saved ${etcdPlace(site)}`),
  },
];
