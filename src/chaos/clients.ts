import { randomInt } from "node:crypto";
import { SynodClient } from "../client/client.ts";
import type { Load } from "./load.ts";
import { overClient } from "./operations.ts";

const WORKERS = 6;
const HOLDERS = 2;

/** Makes a client that knows all members. Its number chooses the member that it tries first. */
type Connect = (number: number) => SynodClient;

export function connector(urls: () => readonly string[]): Connect {
  const atStart = urls();
  return (number) => {
    const all = [...new Set([...atStart, ...urls()])];
    const first = number % all.length;
    const client = new SynodClient({ endpoints: [...all.slice(first), ...all.slice(0, first)] });
    // Silence the client's warnings about outages, which a chaos run causes on purpose.
    client.on("warning", () => {});
    return client;
  };
}

/** Starts the clients of `synod chaos`. All their keys have the prefix and the lease. */
export function addClients(load: Load, connect: Connect, prefix: string, lease: string): void {
  // Each worker reconnects to its own member every few seconds. Otherwise failovers would gather all workers on one
  // member.
  const work = async (number: number): Promise<void> => {
    await using client = connect(number);
    // Connect first, so that connecting does not count towards the first request's latency.
    await client.status().catch(() => {});
    await load.work(number, overClient(client.namespace(prefix), { lease }), randomInt(100, 300));
  };
  const hold = async (number: number): Promise<void> => {
    await using client = connect(number);
    await load.hold(number, client.namespace(prefix), { lease });
  };
  for (let count = 0; count < WORKERS; count++) load.add(work);
  for (let count = 0; count < HOLDERS; count++) load.add(hold);
}
