import { Command } from "commander";
import { count, printableJson } from "../base/text/printable.ts";
import type { SynodClient } from "../client/client.ts";
import { connect } from "./connect.ts";
import { leaseToText } from "../api/lease-text.ts";
import type { LeaseId } from "../api/types.ts";
import { toMs } from "../base/time/clock.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { formatTable } from "./table.ts";
import { parseLease, parsePeriod } from "./value-parsers.ts";

export function leaseCommand(): Command {
  const lease = new Command("lease").description("grant, renew, end and list leases");
  lease.addCommand(
    withEndpoint(new Command("grant"))
      .description("grant a lease and print its id, for `synod kv put --lease`")
      .option("--ttl <duration>", "time after which the lease ends unless it is renewed", parsePeriod, 60)
      .action(({ endpoint, ttl }: EndpointFlags & { readonly ttl: number }) =>
        withClient(endpoint, async (client) => `${(await client.grantLease({ ttlMs: toMs(ttl) })).id}\n`),
      ),
  );
  lease.addCommand(
    withEndpoint(new Command("renew"))
      .description("renew a lease, so that its full TTL starts again")
      .argument("<id>", "id of the lease, in hexadecimal", parseLease)
      .action((id: LeaseId, { endpoint }: EndpointFlags) =>
        withClient(
          endpoint,
          async (client) => `ends in ${(await client.renewLease(leaseToText(id))).ttlMs / 1_000} s\n`,
        ),
      ),
  );
  lease.addCommand(
    withEndpoint(new Command("revoke"))
      .description("end a lease and delete its keys")
      .argument("<id>", "id of the lease, in hexadecimal", parseLease)
      .action((id: LeaseId, { endpoint }: EndpointFlags) =>
        withClient(
          endpoint,
          async (client) => `deleted ${count((await client.revokeLease(leaseToText(id))).deleted, "key")}\n`,
        ),
      ),
  );
  lease.addCommand(
    withEndpoint(new Command("list"))
      .description("list the leases with their keys")
      .option("--json", "print one JSON document for each lease")
      .action(({ endpoint, json }: EndpointFlags & { readonly json?: true }) =>
        withClient(endpoint, (client) => list(client, json === true)),
      ),
  );
  return lease;
}

async function list(client: SynodClient, json: boolean): Promise<string> {
  const leases = [];
  const listed = await client.leases();
  if (listed.more) process.stderr.write(`There are more leases. These are the first ${listed.leases.length}.\n`);
  for (const { id, ttlMs, remainingMs } of listed.leases) {
    const { keys, more } = await client.lease(id, { keys: true, ownKeys: true });
    leases.push({ id, ttlMs, remainingMs, keys, more });
  }
  if (json) return leases.map((lease) => `${printableJson(lease)}\n`).join("");
  const rows = leases.map(({ id, ttlMs, remainingMs, keys, more }) => [
    id,
    String(ttlMs / 1_000),
    (remainingMs / 1_000).toFixed(1),
    keys.join(" ") + (more ? " (and more)" : ""),
  ]);
  return formatTable(["LEASE", "TTL", "LEFT", "KEYS"], rows);
}

/** Runs `work` with a client and prints the result. */
async function withClient(endpoint: string | undefined, work: (client: SynodClient) => Promise<string>): Promise<void> {
  await using client = connect(endpoint);
  process.stdout.write(await work(client));
}
