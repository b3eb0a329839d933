import { until } from "../harness/process/cluster.ts";

/** Resolves when the member at this etcd URL has a leader. */
export async function untilHealthy(url: string): Promise<void> {
  await until(`${url} is healthy`, async () => {
    const answer = await fetch(`${url}/health`).then((response) => response.text(), String);
    return answer.includes('"health":"true"') ? null : answer;
  });
}
