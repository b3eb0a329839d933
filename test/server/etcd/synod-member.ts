import { findPorts } from "../../../src/local/ports.ts";
import type { SeparateMembers } from "../../process/separate-members.ts";
import { until } from "../../process/cluster.ts";

/** Starts the member `a` with an etcd port, and returns the URL of that port. */
export async function startWithEtcdPort(
  members: SeparateMembers,
  env: Record<string, string> = {},
  flags: readonly string[] = [],
): Promise<string> {
  const [port, etcdPort] = (await findPorts("127.0.0.1", [null, null])) as [number, number];
  await members.start(["a"], { ports: [port], flags: ["--etcd-listen", `127.0.0.1:${etcdPort}`, ...flags], env });
  return `http://127.0.0.1:${etcdPort}`;
}

/** Resolves when the member at this etcd URL has a leader. */
export async function untilHealthy(url: string): Promise<void> {
  await until(`${url} is healthy`, async () => {
    const answer = await fetch(`${url}/health`).then((response) => response.text(), String);
    return answer.includes('"health":"true"') ? null : answer;
  });
}
