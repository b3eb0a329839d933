import type { SynodError } from "../base/errors/synod-error.ts";
import type { PutOptions } from "../client/options.ts";
import type { Client } from "../client/scoped-client.ts";
import type { Outcome, Request, Result } from "../simulation/linearizability/operation.ts";

/** Sends one request to the cluster. `member` says who answered, if that is known. */
export type Send = (request: Request) => Promise<Outcome & { readonly member?: string }>;

/**
 * A read, a write, a compare-and-set or, rarely, a delete. `draw` is a random number from [0, 1), and `prevRevision`
 * the revision of the key that the client saw last.
 */
export function drawRequest(draw: number, key: string, value: string, prevRevision: number): Request {
  if (draw < 0.35) return { op: "read", key };
  if (draw < 0.65) return { op: "write", key, value };
  if (draw < 0.96) return { op: "cas", key, value, prevRevision };
  return draw < 0.98 && prevRevision > 0 ? { op: "cad", key, prevRevision } : { op: "delete", key };
}

/**
 * Sends through the client library. A read without an answer counts as failed, since it has no effect. A write counts
 * as failed only if the error rules out that it was executed.
 */
export function overClient(client: Client, options: PutOptions): Send {
  return (request) =>
    send(client, request, options).then(
      (result) => ({ outcome: "ok", result }),
      (error: SynodError) => {
        if (error.kind === undefined) throw error;
        if (error.code === "SYNOD_ERR_PRECONDITION" && "prevRevision" in request)
          return { outcome: "ok", result: { is: "refused" } };
        return { outcome: request.op !== "read" && error.kind.outcomeUnknown ? "unknown" : "fail", code: error.code };
      },
    );
}

async function send(client: Client, request: Request, given: PutOptions): Promise<Result> {
  if (request.op === "read") {
    const found = await client.get(request.key);
    return found === null ? { is: "absent" } : { is: "value", value: found.value, revision: found.modRevision };
  }
  const options = { ...given, ...("prevRevision" in request && { prevRevision: request.prevRevision }) };
  if ("value" in request) return { is: "written", ...(await client.put(request.key, request.value, options)) };
  const { lease: _lease, ...deleteOptions } = options;
  const { deleted, revision } = await client.delete(request.key, deleteOptions);
  return deleted > 0 ? { is: "written", revision } : { is: "absent" };
}
