import type { FastifyRequest } from "fastify";
import { guardTransaction, type LockGuard, lockGuardOf, resultOfGuarded } from "../client/conditional-write.ts";
import { grantKey, leaseToText } from "../client/lease-text.ts";
import { randomLeaseId, randomNonce } from "../client/random-ids.ts";
import { refusalError } from "../client/refusal.ts";
import { buildTransaction } from "../client/transaction-request.ts";
import { SynodError } from "../errors/synod-error.ts";
import { type Command, encodeCommand, MAX_TTL_MS, type RetryToken, validateCommand } from "../state/commands.ts";
import type { LeaseStatus } from "../state/queries.ts";
import type { LeaseId } from "../state/records.ts";
import type { Result } from "../state/results.ts";
import { type Body, readBody, readBytes, readInteger, readLeaseId } from "./json-body.ts";
import { keyDocument, transactionDocument } from "./record-documents.ts";
import { QueryParameters, refuseParameters } from "./request-fields.ts";
import { readRetryToken } from "./retry-token.ts";
import type { Route } from "./routes.ts";
import type { Query, QueryResult, Service } from "./service.ts";
import { readTransactionRequest } from "./transaction-body.ts";

/** Room for a transaction with the largest value, as base64. */
const MAX_TRANSACTION_BODY_BYTES = 4 * 1024 * 1024;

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
      handler: (request) => listLeases(request.caller.service, request),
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
      handler: (request) => readLease(request.caller.service, request),
    },
    {
      method: "POST",
      path: "/v1/leases/:id/renew",
      access: "client",
      handler: async (request) => {
        readBody(request.body, []);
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
        refuseParameters(request.raw.url);
        const { revision, deleted } = await write(
          request.caller.service,
          { type: "revokeLease", id: leaseOf(request) },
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
        const revision = readInteger(readBody(request.body, ["revision"])["revision"], "revision");
        await write(request.caller.service, { type: "compact", revision }, "compacted");
        return { compactRevision: revision };
      },
    },
  ];
}

async function runTransaction(service: Service, request: FastifyRequest): Promise<object> {
  refuseParameters(request.raw.url);
  const { guard: guardBody, ...rest } = readBody(request.body, ["if", "then", "else", "guard"]);
  const guard = guardBody === undefined ? null : readGuard(readBody(guardBody, ["key", "token"], "guard"));
  const transaction = guardTransaction(buildTransaction(readTransactionRequest(rest)), guard);
  const command = { type: "transaction", transaction, retry: readRetryToken(request) } as const;
  const result = await write(service, command, "transaction");
  return { ...transactionDocument(resultOfGuarded(result, guard)), repeated: result.repeated };
}

function readGuard({ key, token }: Body): LockGuard {
  return lockGuardOf({ key: readBytes(key, "guard.key"), token: readInteger(token, "guard.token") });
}

async function grantLease(service: Service, request: FastifyRequest): Promise<object> {
  refuseParameters(request.raw.url);
  const { ttlMs, id } = readBody(request.body, ["ttlMs", "id"]);
  if (typeof ttlMs === "number" && (ttlMs < 0 || ttlMs > MAX_TTL_MS)) throw new SynodError("SYNOD_ERR_TTL");
  const leaseId = id === undefined ? randomLeaseId() : readLeaseId(id, "id");
  const nonce = randomNonce();
  const given = readRetryToken(request);
  const retry: RetryToken = given.kind === "none" ? { kind: "key", key: grantKey(leaseId, nonce) } : given;
  const command = {
    type: "grantLease",
    id: leaseId,
    ttlMs: readInteger(ttlMs, "ttlMs"),
    nonce,
    retry,
  } as const;
  return leaseDocument(await write(service, command, "leaseGranted"));
}

async function listLeases(service: Service, request: FastifyRequest): Promise<object> {
  const parameters = new QueryParameters(request.raw.url ?? "", ["consistency"]);
  const { revision, leases, more } = await read(service, { type: "leases" }, parameters);
  return { revision, leases: leases.map(leaseDocument), more };
}

async function readLease(service: Service, request: FastifyRequest): Promise<object> {
  const parameters = new QueryParameters(request.raw.url ?? "", ["consistency"]);
  const answer = await read(service, { type: "lease", id: leaseOf(request), keys: true }, parameters);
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
  service: Service,
  query: Query & { readonly type: T },
  parameters: QueryParameters,
): Promise<QueryResult & { readonly type: T }> {
  return new Promise((resolve, reject) => {
    service.read(query, parameters.consistency(), (outcome) => {
      if (outcome instanceof SynodError) reject(outcome);
      else resolve(outcome as QueryResult & { readonly type: T });
    });
  });
}
