import { Command } from "commander";
import { send } from "../api/calls/http-call.ts";
import { chooseEndpoint } from "./endpoint.ts";
import { type EndpointFlags, withEndpoint } from "./shared-options.ts";
import { parseCount } from "./value-parsers.ts";

/** Longer than the member's own timeout for finding a leader. */
const CALL_MS = 30_000;

export function compactCommand(): Command {
  return withEndpoint(new Command("compact"))
    .description("delete old revisions of keys to free memory; the cluster also does this by itself")
    .argument("[revision]", "the oldest revision to keep (default: the newest)", parseCount)
    .action(compact);
}

async function compact(given: number | undefined, { endpoint }: EndpointFlags): Promise<void> {
  const url = await chooseEndpoint(endpoint);
  const revision = given ?? (await newestRevision(url));
  const body = Buffer.from(JSON.stringify({ revision }));
  await send({ method: "POST", url: new URL("/v1/compactions", url), body, timeoutMs: CALL_MS });
  process.stdout.write(`deleted the revisions before ${revision}\n`);
}

/** Sends a count-only query, just to get the store's current revision from the response. */
async function newestRevision(url: string): Promise<number> {
  const { body } = await send({ method: "GET", url: new URL("/v1/kv?only=count&limit=1", url), timeoutMs: CALL_MS });
  return (JSON.parse(body.toString("utf8")) as { readonly revision: number }).revision;
}
