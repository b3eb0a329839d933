import { expect } from "vitest";
import type { NodeOptions } from "../../../src/etcd/process/start-node.ts";
import { type Flags, freeUrl, PATIENCE, start } from "../peer-port/members.ts";
import type { Reply } from "../../harness/etcd/grpc-client.ts";

export type Member = Awaited<ReturnType<typeof start>>;

export const says = (member: Member, text: string) => expect.poll(member.log, PATIENCE).toContain(text);
export const started = (member: Member) => says(member, "ready to serve client requests").then(() => member);
export const initialMember = async (options: Partial<NodeOptions> = {}) =>
  started(await start(await freeUrl("http"), {}, options));

export const change = (via: Member, how: string, body: object): Promise<Reply> =>
  via.etcd(`cluster/member/${how}`, body);
export const list = async (via: Member): Promise<Reply[]> =>
  (await change(via, "list", { linearizable: true })).members;
export const add = async (via: Member, url: string, isLearner = false): Promise<string> =>
  (await change(via, "add", { peerURLs: [url], isLearner })).member.ID;

/** The flags of a process at `url` that wants to join the cluster at `memberUrl`. */
export function joining(name: string, url: string, memberUrl: string): Flags {
  return { name, "initial-cluster": `old=${memberUrl},${name}=${url}`, "initial-cluster-state": "existing" };
}
