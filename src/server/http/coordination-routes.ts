import { hash } from "node:crypto";
import type { FastifyReply } from "fastify";
import { guardTransaction, resultOfGuarded } from "../../api/conditional-write.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import { ttl } from "../../api/numbers.ts";
import { randomLeaseId, randomNonce } from "../../api/random-ids.ts";
import { type CheckedTransaction, transactionCheck } from "../../api/transaction-request.ts";
import { LIMITS } from "../../base/limits.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { about, described, integer, object } from "../../base/input/checks.ts";
import { type Command, decodeCommand, type RetryToken, NO_RETRY } from "../../store/commands.ts";
import type { LeaseStatus } from "../../store/queries.ts";
import type { LeaseId } from "../../store/records.ts";
import type { Transaction } from "../../store/transactions/transaction.ts";
import { encode, write } from "./commands.ts";
import { sendError } from "./http-errors.ts";
import { JSON_NOTATION, noFields, readLeaseId } from "./json-body.ts";
import * as responses from "./openapi/key-responses.ts";
import { consistency } from "./parameters.ts";
import { keyDocument } from "./record-documents.ts";
import { RETRY_HEADER } from "./idempotency-key.ts";
import { type Route, route } from "./routes.ts";
import { sendRead } from "./send-in-slice.ts";
import { respondToTransaction } from "./transaction-response.ts";
import type { QueryResult, Service } from "../../api/service.ts";

/** Room for a transaction with the largest value, as base64. */
const MAX_TRANSACTION_BODY_BYTES = LIMITS.transactionBodyBytes.value;

const LEASE = { id: about("The id of the lease.", readLeaseId) };
const newLeaseId = described({ ...readLeaseId.schema, not: { pattern: "^0+$" } }, readLeaseId);
const grantBody = object<{ ttlMs: number; id?: LeaseId }>({ ttlMs: ttl, id: newLeaseId }, ["ttlMs"]);
const compactionBody = object({ revision: integer }, ["revision"]);

/** The routes for transactions, leases and compaction. */
export const COORDINATION_ROUTES: readonly Route[] = [
  route({
    id: "runTransaction",
    summary: "Run the steps of `then` if all conditions hold, and those of `else` otherwise",
    method: "POST",
    path: "/v1/transactions",
    access: "client",
    bodyLimit: MAX_TRANSACTION_BODY_BYTES,
    headers: RETRY_HEADER,
    body: transactionCheck(JSON_NOTATION),
    responds: responses.transactionResult,
    handler: ({ body, "Idempotency-Key": retry = NO_RETRY }, _request, reply) => runTransaction(reply, body, retry),
  }),
  route({
    id: "listLeases",
    summary: "List the leases",
    method: "GET",
    path: "/v1/leases",
    access: "client",
    head: true,
    query: { consistency },
    responds: responses.leases,
    handler: ({ consistency }, _request, reply) => sendRead(reply, { type: "leases" }, answerLeases, consistency),
  }),
  route({
    id: "grantLease",
    summary: "Grant a lease",
    method: "POST",
    path: "/v1/leases",
    access: "client",
    headers: RETRY_HEADER,
    body: grantBody,
    responds: responses.lease,
    handler: (input, { client }) => grantLease(client.service, input.body, input["Idempotency-Key"] ?? NO_RETRY),
  }),
  route({
    id: "getLease",
    summary: "Read the remaining time and the keys of a lease",
    method: "GET",
    path: "/v1/leases/:id",
    access: "client",
    head: true,
    params: LEASE,
    query: { consistency },
    responds: responses.leaseWithKeys,
    handler: ({ id, consistency }, _request, reply) =>
      sendRead(reply, { type: "lease", id, keys: true }, answerLease, consistency),
  }),
  route({
    id: "renewLease",
    summary: "Start the full TTL of a lease again",
    method: "POST",
    path: "/v1/leases/:id/renew",
    access: "client",
    params: LEASE,
    body: noFields,
    bodyIsOptional: true,
    responds: responses.renewal,
    handler: async ({ id }, { client }) => {
      const { ttlMs } = await write(client.service, encode({ type: "renewLease", id }), "leaseRenewed");
      return { id: leaseToText(id), ttlMs };
    },
  }),
  route({
    id: "revokeLease",
    summary: "End a lease, and delete its keys",
    method: "DELETE",
    path: "/v1/leases/:id",
    access: "client",
    params: LEASE,
    headers: RETRY_HEADER,
    responds: responses.deleted,
    handler: async (input, { client }) => {
      const command = { type: "revokeLease", id: input.id, retry: input["Idempotency-Key"] ?? NO_RETRY } as const;
      const { revision, deleted } = await write(client.service, encode(command), "leaseRevoked");
      return { revision, deleted };
    },
  }),
  route({
    id: "compact",
    summary: "Delete the history before a revision",
    method: "POST",
    path: "/v1/compactions",
    access: "client",
    headers: RETRY_HEADER,
    body: compactionBody,
    responds: responses.compaction,
    handler: async (input, { client }) => {
      const { revision } = input.body;
      await write(
        client.service,
        encode({ type: "compact", revision, retry: input["Idempotency-Key"] ?? NO_RETRY }),
        "compacted",
      );
      return { compactRevision: revision };
    },
  }),
];

/** Not `async`, because an async function would keep the parsed transaction in memory while the write waits. */
function runTransaction(
  reply: FastifyReply,
  { guard, transaction }: CheckedTransaction,
  retry: RetryToken,
): Promise<unknown> {
  const { service } = reply.request.client;
  const bytes = encode({ type: "transaction", transaction: guardTransaction(transaction, guard), retry });
  const endHold = service.holdHistory(transaction);
  return write(service, bytes, "transaction")
    .then((result): unknown => {
      const sent = (decodeCommand(bytes) as Command & { type: "transaction" }).transaction;
      const unguarded = guard === null ? sent : (sent.success[0] as Transaction);
      return respondToTransaction(reply, unguarded, resultOfGuarded(result, guard));
    })
    .finally(endHold);
}

async function grantLease(
  service: Service,
  { ttlMs, id }: ReturnType<typeof grantBody>,
  retry: RetryToken,
): Promise<object> {
  // Derive the nonce from the idempotency key, if any. With a new nonce, a retry would count as a different request.
  const nonce =
    retry.kind === "key" ? hash("sha256", `${retry.key} ${id ?? ""}`, "buffer").readUIntLE(0, 6) : randomNonce();
  const command = { type: "grantLease", id: id ?? randomLeaseId(), ttlMs, nonce, retry } as const;
  return leaseDocument(await write(service, encode(command), "leaseGranted"));
}

function answerLeases(reply: FastifyReply, { revision, leases, more }: QueryResult & { type: "leases" }): void {
  void reply.send({ revision, leases: leases.map(leaseDocument), more });
}

function answerLease(reply: FastifyReply, { revision, lease, keys, more }: QueryResult & { type: "lease" }): void {
  if (lease === null) return sendError(reply, new SynodError("SYNOD_ERR_NO_SUCH_LEASE"));
  void reply.send({ revision, ...leaseDocument(lease), keys: keys.map(keyDocument), more });
}

function leaseDocument({ id, ttlMs, remainingMs }: LeaseStatus): object {
  return { id: leaseToText(id), ttlMs, remainingMs };
}
