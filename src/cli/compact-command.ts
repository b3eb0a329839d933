import { Command } from "commander";
import { SynodError } from "../base/errors/synod-error.ts";
import { connect } from "./whole-clients.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { parseCount } from "./value-parsers.ts";

export function compactCommand(): Command {
  return withEndpoint(new Command("compact"))
    .description("delete old revisions of keys to free memory; the cluster also does this by itself")
    .argument("[revision]", "the oldest revision to keep (default: the newest)", parseCount)
    .action(compact);
}

async function compact(given: number | undefined, { endpoint }: EndpointFlags): Promise<void> {
  await using client = connect(endpoint);
  const revision = given ?? (await client.range("", { only: "count" })).revision;
  await client.compact(revision).catch((error: unknown) => {
    // A cluster that is short of memory may have compacted up to the newest revision by itself.
    if (given !== undefined || !(error instanceof SynodError) || error.code !== "SYNOD_ERR_COMPACTED") throw error;
  });
  process.stdout.write(`deleted the revisions before ${revision}\n`);
}
