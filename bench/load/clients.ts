// The name of the package leads to the built client, and not to its sources.
import { SynodClient } from "synod";
import type { Cluster } from "./job.ts";

/** Connects `count` clients with the default options, distributed over the members. Closes them after `use`. */
export async function withClients<T>(
  { urls, credentials }: Cluster,
  count: number,
  use: (clients: readonly SynodClient[]) => Promise<T>,
): Promise<T> {
  const clients = Array.from(
    { length: count },
    (_, index) => new SynodClient({ endpoints: [inTurn(urls, index)], credentials: credentials ?? false }),
  );
  try {
    await Promise.all(clients.map((client) => client.status()));
    return await use(clients);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

/** The item for number `index`, if the items take turns. */
export function inTurn<T>(items: readonly T[], index: number): T {
  return items[index % items.length] as T;
}
