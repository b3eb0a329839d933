import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePorts } from "../harness/free-ports.ts";
import { SYNOD } from "../harness/process/separate-members.ts";
import { clusterFile, Program, type Scratch } from "../harness/program.ts";

/** A cluster of two. So a write proves that both members work. */
export interface Pair {
  readonly mode: string;
  readonly directory: string;
  /** All that the test has started so far. */
  readonly programs: readonly Program[];
  pids(): number[];
  /** Resolves with the revision. */
  write(): Promise<number>;
}

export const RUN_MODES = ["synod node", "synod etcd", "synod dev", "startMember", "startReplica"] as const;
type RunMode = (typeof RUN_MODES)[number];

export async function startPair(mode: RunMode, scratch: Scratch, env: Record<string, string>): Promise<Pair> {
  const directory = scratch.directory();
  const ports = await freePorts(4);
  const programs: Program[] = [];
  let restarts = mode === "synod node" || mode === "synod etcd";
  /** Does what systemd, Compose and the kubelet do. */
  function run(command: readonly string[]): void {
    const program = new Program(command, env);
    programs.push(program);
    void program.ended.then(() => pause(1_000)).then(() => restarts && run(command));
  }
  scratch.onClean(() => {
    restarts = false;
    return Promise.all(programs.map(({ child, ended }) => (child.kill(), ended)));
  });
  if (mode === "synod dev") run([...SYNOD, "dev", "--nodes=2", "--port=0", `--data=${directory}`]);
  else for (const index of [0, 1]) run(commandOf(mode, directory, ports, index));
  const nodes = () => (mode === "synod dev" ? clusterFile(directory).nodes : []);
  return {
    mode,
    directory,
    programs,
    pids: () =>
      [...programs.map(({ child }) => child).filter(({ exitCode }) => exitCode === null), ...nodes()].flatMap(
        ({ pid }) => pid ?? [],
      ),
    write: async () => writeTo(mode, nodes()[0]?.url ?? `http://127.0.0.1:${ports[mode === "synod node" ? 0 : 2]}`),
  };
}

function commandOf(mode: RunMode, directory: string, ports: readonly number[], index: number): string[] {
  const name = `m${index}`;
  const [data, listen, clientPort] = [join(directory, name), `127.0.0.1:${ports[index]}`, `${ports[index + 2]}`];
  const peers = `m0=localhost:${ports[0]},m1=localhost:${ports[1]}`;
  if (mode === "synod node")
    return [
      ...SYNOD,
      "node",
      `--name=${name}`,
      `--data=${data}`,
      `--listen=${listen}`,
      `--peers=${peers}`,
      "--without-key",
    ];
  if (mode === "synod etcd")
    return [
      ...SYNOD,
      "etcd",
      `--name=${name}`,
      `--data-dir=${data}`,
      `--listen-peer-urls=http://${listen}`,
      `--initial-advertise-peer-urls=http://localhost:${ports[index]}`,
      `--initial-cluster=${peers.replaceAll("=", "=http://")}`,
      ...["listen", "advertise"].map((kind) => `--${kind}-client-urls=http://127.0.0.1:${clientPort}`),
    ];
  const options = JSON.stringify({ name, data, listen, peers, key: "c4".repeat(32) });
  return [process.execPath, join(import.meta.dirname, "embedding-app.ts"), mode, clientPort, options];
}

async function writeTo(mode: RunMode, url: string): Promise<number> {
  const [method, path] = mode === "synod etcd" ? ["POST", "v3/kv/put"] : ["PUT", "v1/kv/k"];
  const response = await fetch(`${url}/${path}`, {
    method,
    body: '{"key":"aw=="}',
    signal: AbortSignal.timeout(2_000),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return Number(/"revision":"?(\d+)/.exec(text)?.[1]);
}
