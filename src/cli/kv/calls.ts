import { send } from "../../engine/calls/http-call.ts";
import { bytesOf } from "../../api/bytes.ts";
import { guardCheck, type LockGuard } from "../../api/conditional-write.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest } from "../../base/input/checks.ts";
import type { WriteOptions } from "../../client/options.ts";
import { quickFetch } from "../../security/credentials/fetch-with.ts";
import { chooseEndpoint } from "../endpoint.ts";
import type { EndpointFlags } from "../shared-options.ts";

/** Longer than the member's own timeout for finding a leader. */
const CALL_MS = 30_000;

export interface GuardFlags extends EndpointFlags {
  readonly lockKey?: string;
  readonly fencingToken?: number;
}

export interface WriteFlags extends GuardFlags {
  readonly json?: true;
  readonly idempotencyKey?: string;
  readonly prevRevision?: number;
}

interface Request {
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | undefined>>;
}

/** Sends one read to a member, and resolves with the body of the answer. */
export async function call({ endpoint }: EndpointFlags, { path, query = {} }: Request): Promise<Buffer> {
  const url = new URL(path, await chooseEndpoint(endpoint));
  for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, String(value));
  return (await send({ method: "GET", url, timeoutMs: CALL_MS, fetch: quickFetch })).body;
}

export async function callForJson<Answer>(flags: EndpointFlags, request: Request): Promise<Answer> {
  return JSON.parse((await call(flags, request)).toString("utf8")) as Answer;
}

export function guardOf({ lockKey: key, fencingToken: token }: GuardFlags): LockGuard | null {
  if (key === undefined && token === undefined) return null;
  if (key === undefined || token === undefined)
    throw badRequest("Give both --lock-key and --fencing-token, or neither.");
  return guardCheck(bytesOf)({ key, token }, "guard");
}

export function writeOptionsOf(flags: WriteFlags): WriteOptions & { readonly guards: readonly LockGuard[] } {
  const guard = guardOf(flags);
  return { ...flags, guards: guard === null ? [] : [guard] };
}

/**
 * The keys "." and ".." cannot be part of a URL in any encoding: URL parsers resolve them as relative path segments.
 */
export function keyPath(key: string): string {
  if (key === "." || key === "..")
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `The command line cannot get the key "${key}" this way. Add --json.`);
  return `/v1/kv/${encodeURIComponent(key)}`;
}

export const OUTSIDE_THE_POD = "If this is a pod, run the command on your own machine instead, with --kubernetes NAME.";
