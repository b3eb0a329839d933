import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFailed, onTestFinished } from "vitest";
import { Program } from "../../harness/program.ts";
import { SYNOD } from "../../harness/process/separate-members.ts";
import { freePorts } from "../../harness/free-ports.ts";
import type { Reply } from "../../harness/etcd/grpc-client.ts";

export const READY = /ready to serve client requests/;

/** A leader refuses changes that need a member which has been silent for an election timeout, as on a busy machine. */
export const patientMember = (name: string) => etcdMember(name, { ETCD_ELECTION_TIMEOUT: "5000" });

/** A process of `synod etcd`. Calls use the gateway, where 64-bit ids stay exact. */
export async function etcdMember(name: string, env: Record<string, string> = {}) {
  const data = await mkdtemp(join(tmpdir(), "synod-members-"));
  const ports = await freePorts(3);
  const [clientUrl = "", peerUrl = "", spareUrl = ""] = ports.map((port) => `http://127.0.0.1:${port}`);
  let program: Program | undefined;

  function start(...flags: string[]): Program {
    const own = [`--name=${name}`, `--data-dir=${data}`];
    const client = [`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl},http://proxy:1`];
    const peer = [`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    return (program = new Program([...SYNOD, "etcd", ...own, ...client, ...peer, ...flags], env));
  }

  async function call(path: string, body: object = {}, headers: Record<string, string> = {}): Promise<Reply> {
    const response = await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body), headers });
    const reply: Reply = await response.json();
    if (!response.ok) throw new Error(reply.message);
    return reply;
  }

  async function kill(): Promise<void> {
    program?.child.kill("SIGKILL");
    await program?.ended;
  }

  const loseDisk = () => kill().then(() => rm(data, { recursive: true, force: true }));
  const list = async (): Promise<Reply[]> => (await call("cluster/member/list", { linearizable: true })).members;
  onTestFinished(loseDisk);
  onTestFailed(() => console.error(program?.output));
  return {
    name,
    data,
    clientUrl,
    peerUrl,
    spareUrl,
    start,
    call,
    kill,
    loseDisk,
    list,
    log: () => program?.output,
    ended: () => program?.ended,
    status: () => call("maintenance/status"),
    add: async (peerURLs: string[], isLearner = false): Promise<string> =>
      (await call("cluster/member/add", { peerURLs, isLearner })).member.ID,
    remove: (ID: string) => call("cluster/member/remove", { ID }),
    promote: (ID: string) => call("cluster/member/promote", { ID }),
    update: (ID: string, peerURLs: string[]) => call("cluster/member/update", { ID, peerURLs }),
    /** Starts with the list that `etcdctl member add` prints. Other unstarted members have no name there. */
    join(members: readonly Reply[]): Program {
      const entries = members.flatMap((each) =>
        each.peerURLs.map((url: string) => `${each.peerURLs.includes(peerUrl) ? name : (each.name ?? "")}=${url}`),
      );
      return start(`--initial-cluster=${entries.join()}`, "--initial-cluster-state=existing");
    },
  };
}
