import type { IncomingMessage } from "node:http";
import { type Agent, request } from "node:https";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { SynodClient } from "../../src/index.ts";
import { ca, FILES, issuer, SecureCluster } from "../security/access/secure-cluster.ts";

/** A member process with the chart's defaults: 512 MiB, TLS and ServiceAccount tokens. It ends with the test. */
export class ChartMember {
  readonly url: string;
  /** The token of the application. All its clients are one principal. */
  readonly token: string;

  private constructor(url: string, token: string) {
    this.url = url;
    this.token = token;
  }

  static async start(): Promise<ChartMember> {
    const cluster = await SecureCluster.create(FILES);
    onTestFinished(() => cluster.members.remove());
    await cluster.members.start(["a"], { flags: ["--key-dir", cluster.keyDir, "--memory-mib", "512"] });
    await cluster.bootstrap();
    return new ChartMember(cluster.url.replace("http:", "https:"), await podToken(0));
  }

  /** Its calls may take a minute, because one busy machine runs the member and all clients. */
  client(token = this.token): SynodClient {
    const client = new SynodClient({ endpoints: [this.url], credentials: { ca: ca.cert, token }, timeoutMs: 60_000 });
    onTestFinished(() => client.close());
    return client;
  }

  /** Sends a request such as `GET /v1/status`, and never retries. Without `agent`, it opens a new connection. */
  async open(line: string, body?: string, agent: Agent | false = false): Promise<IncomingMessage> {
    const [method, path] = line.split(" ");
    const headers = { authorization: `Bearer ${this.token}` };
    const options = { method, headers, agent, ca: ca.cert, servername: "localhost" };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(this.url + path, options, resolve)
        .on("error", reject)
        .end(body);
    });
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${await text(response)}`);
    return response;
  }

  /** Like `open`, and returns the whole body. */
  async call(line: string, body?: string, agent?: Agent): Promise<string> {
    return text(await this.open(line, body, agent));
  }

  /** The series of `synod_limits_reached_total` that are above zero. Their increase fires `SynodClientLimit`. */
  async reachedLimits(): Promise<string[]> {
    return (await this.call("GET /metrics")).match(/^synod_limits_reached_total\S* [1-9].*/gm) ?? [];
  }
}

/** Kubernetes gives each pod of a ServiceAccount its own token. */
export const podToken = (pod: number): Promise<string> => issuer.token("shop:app", { jti: `pod-${pod}` });

/** Starts `count` tasks at once. Throws after the last one, with the number that failed. */
export async function atOnce<T>(count: number, task: (index: number) => Promise<T>): Promise<T[]> {
  const tasks = Array.from({ length: count }, (_, index) => task(index));
  const failures = (await Promise.allSettled(tasks)).filter((outcome) => outcome.status === "rejected");
  if (failures.length > 0) throw new Error(`${failures.length} of ${count} failed, first: ${failures[0]?.reason}`);
  return Promise.all(tasks);
}

/** Runs `count` tasks, of which `width` are in progress at a time. */
export async function inParallel(
  width: number,
  count: number,
  task: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  await atOnce(width, async () => {
    while (next < count) await task(next++);
  });
}

export type Workload = (member: ChartMember) => Promise<unknown>;

/** Runs a workload on a new member, and returns the limits that it has reached. Throws if a call fails. */
export async function limitsReachedBy(workload: Workload): Promise<string[]> {
  const member = await ChartMember.start();
  await workload(member);
  return member.reachedLimits();
}
