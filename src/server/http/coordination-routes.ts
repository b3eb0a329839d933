import { hash, randomUUID } from "node:crypto";
import type { FastifyRequest } from "fastify";
import { guardTransaction, resultOfGuarded } from "../../api/conditional-write.ts";
import { leaseToText } from "../../api/lease-text.ts";
import { ttl } from "../../api/numbers.ts";
import { randomLeaseId } from "../../api/random-ids.ts";
import { refusalError } from "../../api/refusal.ts";
import { transactionCheck } from "../../api/transaction-request.ts";
import { LIMITS } from "../../base/errors/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { badRequest, integer, object } from "../../base/input/checks.ts";
import { Job } from "../../base/scheduler/job.ts";
import { laneOf } from "../../base/scheduler/lane.ts";
import { type Command, encodeCommand, type RetryToken, validateCommand } from "../../state/commands.ts";
import type { LeaseStatus } from "../../state/queries.ts";
import type { LeaseId } from "../../state/records.ts";
import type { Result } from "../../state/results.ts";
import { JSON_NOTATION, noFields, readBody, readLeaseId } from "./json-body.ts";
import { keyDocument, transactionDocument } from "./record-documents.ts";
import type { QueryParameters } from "./request-fields.ts";
import { readRetryToken } from "./retry-token.ts";
import type { Route } from "./routes.ts";
import type { Query, QueryResult, Service } from "../../api/service.ts";

/** Room for a transaction with the largest value, as base64. */
const MAX_TRANSACTION_BODY_BYTES = LIMITS.transactionBodyBytes.value;

const transactionBody = transactionCheck(JSON_NOTATION);
const grantBody = object<{ ttlMs: number; id?: LeaseId }>({ ttlMs: ttl, id: readLeaseId }, ["ttlMs"]);
const compactionBody = object({ revision: integer }, ["revision"]);

/** The routes for transactions, leases and compaction. */
export function coordinationRoutes(): readonly Route[] {
  return [
    {
      method: "POST",
      path: "/v1/transactions",
      access: "client",
      bodyLimit: MAX_TRANSACTION_BODY_BYTES,
      handler: (request) => runTransaction(request.caller.service, request),
    },
    {
      method: "GET",
      path: "/v1/leases",
      access: "client",
      head: true,
      query: ["consistency"],
      handler: (request, _reply, parameters) => listLeases(request, parameters),
    },
    {
      method: "POST",
      path: "/v1/leases",
      access: "client",
      handler: (request) => grantLease(request.caller.service, request),
    },
    {
      method: "GET",
      path: "/v1/leases/:id",
      access: "client",
      head: true,
      query: ["consistency"],
      handler: (request, _reply, parameters) => readLease(request, parameters),
    },
    {
      method: "POST",
      path: "/v1/leases/:id/renew",
      access: "client",
      handler: async (request) => {
        readBody(request.body, noFields);
        const { id, ttlMs } = await write(
          request.caller.service,
          { type: "renewLease", id: leaseOf(request) },
          "leaseRenewed",
        );
        return { id: leaseToText(id), ttlMs };
      },
    },
    {
      method: "DELETE",
      path: "/v1/leases/:id",
      access: "client",
      handler: async (request) => {
        const { revision, deleted } = await write(
          request.caller.service,
          { type: "revokeLease", id: leaseOf(request), retry: tokenOf(request) },
          "leaseRevoked",
        );
        return { revision, deleted };
      },
    },
    {
      method: "POST",
      path: "/v1/compactions",
      access: "client",
      handler: async (request) => {
        const { revision } = readBody(request.body, compactionBody);
        await write(request.caller.service, { type: "compact", revision, retry: tokenOf(request) }, "compacted");
        return { compactRevision: revision };
      },
    },
  ];
}

async function runTransaction(service: Service, request: FastifyRequest): Promise<object> {
  // An unset variable gives an empty body, and an empty transaction would succeed.
  if (request.body === undefined) throw badRequest("A transaction needs a JSON body.");
  const { guard, transaction: unguarded } = readBody(request.body, transactionBody);
  const transaction = guardTransaction(unguarded, guard);
  const command = { type: "transaction", transaction, retry: readRetryToken(request) } as const;
  const result = await write(service, command, "transaction");
  return { ...transactionDocument(resultOfGuarded(result, guard)), repeated: result.repeated };
}

async function grantLease(service: Service, request: FastifyRequest): Promise<object> {
  const { ttlMs, id } = readBody(request.body, grantBody);
  const retry = tokenOf(request);
  // A repeated request must get the same nonce, or it would count as another request.
  const nonce = hash("sha256", `${retry.key} ${id ?? ""}`, "buffer").readUIntLE(0, 6);
  const command = { type: "grantLease", id: id ?? randomLeaseId(), ttlMs, nonce, retry } as const;
  return leaseDocument(await write(service, command, "leaseGranted"));
}

/** The client's idempotency key, or a random one, with which this member can resend the write to the next leader. */
function tokenOf(request: FastifyRequest): RetryToken & { readonly kind: "key" } {
  const given = readRetryToken(request);
  return given.kind === "key" ? given : { kind: "key", key: randomUUID() };
}

async function listLeases(request: FastifyRequest, parameters: QueryParameters): Promise<object> {
  const { revision, leases, more } = await read(request, { type: "leases" }, parameters);
  return { revision, leases: leases.map(leaseDocument), more };
}

async function readLease(request: FastifyRequest, parameters: QueryParameters): Promise<object> {
  const answer = await read(request, { type: "lease", id: leaseOf(request), keys: true }, parameters);
  if (answer.lease === null) throw new SynodError("SYNOD_ERR_NO_SUCH_LEASE");
  return {
    revision: answer.revision,
    ...leaseDocument(answer.lease),
    keys: answer.keys.map(keyDocument),
    more: answer.more,
  };
}

function leaseDocument({ id, ttlMs, remainingMs }: LeaseStatus): object {
  return { id: leaseToText(id), ttlMs, remainingMs };
}

function leaseOf({ params }: FastifyRequest): LeaseId {
  return readLeaseId((params as { readonly id: string }).id, "The id in the path");
}

/** Resolves with the result of a command; rejects with the error if it was refused. */
function write<T extends Result["type"]>(
  service: Service,
  command: Command,
  _expected: T,
): Promise<Result & { readonly type: T }> {
  return new Promise((resolve, reject) => {
    const bytes = encodeCommand(command);
    validateCommand(bytes);
    service.write(bytes, (outcome) => {
      if (outcome instanceof SynodError) reject(outcome);
      else if (outcome.type === "refused") reject(refusalError(outcome));
      else resolve(outcome as Result & { readonly type: T });
    });
  });
}

function read<T extends Query["type"]>(
  { caller, socket }: FastifyRequest,
  query: Query & { readonly type: T },
  parameters: QueryParameters,
): Promise<QueryResult & { readonly type: T }> {
  return new Promise((resolve, reject) => {
    const done = (outcome: QueryResult | SynodError): void => {
      if (outcome instanceof SynodError) reject(outcome);
      else resolve(outcome as QueryResult & { readonly type: T });
    };
    caller.service.read(query, parameters.consistency(), done, new Job(laneOf(socket)));
  });
}
