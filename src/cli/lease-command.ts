import { Command } from "commander";
import { count, printableJson } from "../base/text/printable.ts";
import type { SynodClient } from "../client/client.ts";
import { keyText } from "../client/values/key-text.ts";
import { connectRaw } from "./connect.ts";
import { connect } from "./whole-clients.ts";
import { writeOutput } from "./output.ts";
import { leaseToText } from "../store/leases/lease-text.ts";
import type { LeaseId } from "../api/types.ts";
import { toMs } from "../base/time/clock.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { tableInParts } from "./table.ts";
import { parseLease, parsePeriod } from "./value-parsers.ts";

/** How many leases have their keys read at once. This bounds memory, because one lease's keys can take 1 MiB. */
const READS_AT_ONCE = 32;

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
      .action(list),
  );
  return lease;
}

async function list({ endpoint, json }: EndpointFlags & { readonly json?: true }): Promise<void> {
  await using client = connectRaw(endpoint);
  const table = tableInParts(["LEASE", "TTL", "LEFT", "KEYS"]);
  for (let page = await client.read({ type: "leases" }, {}); ;) {
    const leases = [];
    for (let from = 0; from < page.leases.length; from += READS_AT_ONCE) {
      const reads = page.leases.slice(from, from + READS_AT_ONCE).map(async ({ id, ttlMs, remainingMs }) => {
        const { keys, more } = await client.read({ type: "lease", id, keys: true }, {});
        return { id: leaseToText(id), ttlMs, remainingMs, keys: keys.map(keyText), more };
      });
      leases.push(...(await Promise.all(reads)));
    }
    const rows = leases.map(({ id, ttlMs, remainingMs, keys, more }) => [
      id,
      String(ttlMs / 1_000),
      (remainingMs / 1_000).toFixed(1),
      keys.join(" ") + (more ? " (and more)" : ""),
    ]);
    const text = json ? leases.map((lease) => `${printableJson(lease)}\n`).join("") : table(rows);
    if (!(await writeOutput(text)) || !page.more) return;
    page = await client.read({ type: "leases", after: page.leases.at(-1)?.id as LeaseId }, {});
  }
}

/** Runs `work` with a client and prints the result. */
async function withClient(endpoint: string | undefined, work: (client: SynodClient) => Promise<string>): Promise<void> {
  await using client = connect(endpoint);
  process.stdout.write(await work(client));
}
