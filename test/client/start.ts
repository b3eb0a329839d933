import { onTestFinished } from "vitest";
import { type ClientOptions, SynodClient, type SynodError } from "../../src/index.ts";
import { type Running, startApi } from "../server/http/fixture.ts";

export interface Started extends Running {
  readonly client: SynodClient;
  readonly connect: (options?: ClientOptions) => SynodClient;
  /** Of all clients. */
  readonly warnings: readonly SynodError[];
}

/** Clients of the real API and state machine in this process. They close when the test ends. */
export async function start(): Promise<Started> {
  const running = await startApi();
  const warnings: SynodError[] = [];
  const connect = (options: ClientOptions = {}): SynodClient => {
    const client = new SynodClient({ endpoints: [running.endpoint], timeoutMs: 60_000, ...options });
    client.on("warning", (warning) => warnings.push(warning));
    onTestFinished(() => client.close({ timeoutMs: 2_000 }));
    return client;
  };
  return { ...running, client: connect(), connect, warnings };
}
