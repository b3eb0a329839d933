import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { keyOf } from "../../api/bytes.ts";
import {
  commandOf,
  fencingToken,
  type KeyWrite,
  resultOfWrite,
  type WriteConditions,
} from "../../api/conditional-write.ts";
import { leaseToText } from "../../api/lease-text.ts";
import { DEFAULT_RANGE_LIMIT } from "../../api/protocol.ts";
import { badRequest } from "../../base/input/checks.ts";
import { refusalError } from "../../api/refusal.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { Job } from "../../base/scheduler/job.ts";
import { laneOf } from "../../base/scheduler/lane.ts";
import { type Command, encodeCommand, type RetryToken, validateCommand } from "../../state/commands.ts";
import { keysWithPrefix, rangeAfter } from "../../state/key-range.ts";
import { getQuery } from "../../state/queries.ts";
import { NO_LEASE, type RangeResult } from "../../state/records.ts";
import { readValueBody } from "./body.ts";
import { sendError } from "./http-errors.ts";
import { noRoom } from "./http-memory.ts";
import { ignoreContentType, readLeaseId } from "./json-body.ts";
import { answerBytes, checkQuery } from "./query-bounds.ts";
import { rangeDocument } from "./record-documents.ts";
import { keyOfUrl, type QueryParameters } from "./request-fields.ts";
import { readRetryToken } from "./retry-token.ts";
import type { Route } from "./routes.ts";
import type { Query, QueryResult, Service } from "../../api/service.ts";

const PATH = "/v1/kv";
const KEY_PREFIX = `${PATH}/`;
const NO_BYTES = new Uint8Array(0);
const CONDITIONS = ["prevRevision", "lockKey", "fencingToken"];
const RANGE_PARAMETERS = ["prefix", "limit", "after", "cursor", "revision", "only", "consistency"];

/** The key-value routes. They need the body parser that `acceptAnyBody` installs. */
export function kvRoutes(): readonly Route[] {
  return [
    {
      method: "PUT",
      path: `${KEY_PREFIX}*`,
      access: "client",
      query: [...CONDITIONS, "lease"],
      handler: (request, reply, parameters) => put(request.caller.service, request, reply, parameters),
    },
    {
      method: "DELETE",
      path: `${KEY_PREFIX}*`,
      access: "client",
      query: CONDITIONS,
      handler: (request, reply, parameters) => remove(request.caller.service, request, reply, parameters),
    },
    {
      method: "GET",
      path: `${KEY_PREFIX}*`,
      access: "client",
      head: true,
      query: ["revision", "consistency"],
      handler: (request, reply, parameters) => {
        const key = keyOfUrl(urlOf(request), KEY_PREFIX);
        read(
          request.caller.service,
          request,
          reply,
          getQuery(key, parameters.integer("revision")),
          parameters,
          answerKey,
        );
      },
    },
    {
      method: "GET",
      path: PATH,
      access: "client",
      head: true,
      query: RANGE_PARAMETERS,
      handler: (request, reply, parameters) => {
        read(request.caller.service, request, reply, rangeQuery(parameters), parameters, answerRange);
      },
    },
  ];
}

/** Makes `app` treat every body as a value, byte for byte. Its content type may be anything, or absent. */
export function acceptAnyBody(app: FastifyInstance): void {
  ignoreContentType(app);
  app.addContentTypeParser("*", (_request, payload, done) => readValueBody(payload, done));
}

function put(service: Service, request: FastifyRequest, reply: FastifyReply, parameters: QueryParameters): void {
  const fields = writeFields(request, parameters);
  const value = (request.body as Buffer | undefined) ?? NO_BYTES;
  const leaseText = parameters.text("lease");
  const lease = leaseText === undefined ? NO_LEASE : readLeaseId(leaseText, "lease");
  write(service, reply, { type: "put", key: fields.key, value, lease }, fields);
}

function remove(service: Service, request: FastifyRequest, reply: FastifyReply, parameters: QueryParameters): void {
  const fields = writeFields(request, parameters);
  write(service, reply, { type: "delete", key: fields.key }, fields);
}

interface WriteFields {
  readonly key: Uint8Array;
  readonly retry: RetryToken;
  readonly conditions: WriteConditions;
}

function writeFields(request: FastifyRequest, parameters: QueryParameters): WriteFields {
  const key = keyOfUrl(urlOf(request), KEY_PREFIX);
  const prevRevision = parameters.integer("prevRevision") ?? null;
  return { key, retry: readRetryToken(request), conditions: { prevRevision, guard: guardOf(parameters) } };
}

function guardOf(parameters: QueryParameters): WriteConditions["guard"] {
  const key = parameters.bytes("lockKey");
  const token = parameters.integer("fencingToken");
  if (key === undefined && token === undefined) return null;
  if (key === undefined || token === undefined) throw badRequest("Give both lockKey and fencingToken, or neither.");
  return { key: keyOf(key), token: fencingToken(token, "fencingToken") };
}

function write(service: Service, reply: FastifyReply, keyWrite: KeyWrite, { retry, conditions }: WriteFields): void {
  const command = encodeCommand({ ...commandOf(keyWrite, conditions), retry } as Command);
  validateCommand(command);
  service.write(command, (outcome) => {
    if (reply.raw.destroyed) return;
    try {
      if (outcome instanceof SynodError) throw outcome;
      if (outcome.type === "refused") throw refusalError(outcome);
      void reply.send(resultOfWrite(keyWrite, outcome, conditions));
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      sendError(reply, error);
    }
  });
}

function rangeQuery(parameters: QueryParameters): RangeRead {
  const range = keysWithPrefix(parameters.key("prefix") ?? NO_BYTES);
  const [cursor, after] = [parameters.cursor("cursor"), parameters.bytes("after")];
  if (cursor !== undefined && after !== undefined) throw badRequest("Give either cursor or after.");
  const only = parameters.choice("only", "keys", "count");
  return {
    type: "range",
    ...rangeAfter(range, cursor ?? after),
    revision: parameters.integer("revision") ?? 0,
    limit: parameters.integer("limit") ?? DEFAULT_RANGE_LIMIT,
    ...(only === undefined ? {} : { only }),
  };
}

type RangeRead = Query & { readonly type: "range" };

function read(
  service: Service,
  { account }: FastifyRequest,
  reply: FastifyReply,
  query: RangeRead,
  parameters: QueryParameters,
  answer: (reply: FastifyReply, result: RangeResult) => void,
): void {
  checkQuery(query);
  const respond = (outcome: QueryResult | SynodError): void => {
    if (reply.raw.destroyed) return;
    if (outcome instanceof SynodError) return sendError(reply, outcome);
    // Refuse an oversized result before serializing it to JSON, which costs much more than the read itself.
    if (!account.admits(answerBytes(outcome))) sendError(reply, noRoom());
    else answer(reply, outcome as QueryResult & { readonly type: "range" });
  };
  service.read(query, parameters.consistency(), respond, new Job(laneOf(reply.request.socket)));
}

function answerKey(reply: FastifyReply, { items, revision }: RangeResult): void {
  const [record] = items;
  if (record === undefined) return sendError(reply, new SynodError("SYNOD_ERR_NOT_FOUND", undefined, { revision }));
  const { value, modRevision, createRevision, version, lease } = record;
  void reply
    .headers({
      "content-type": "application/octet-stream",
      "cache-control": "no-store",
      "x-content-type-options": "nosniff",
      "synod-revision": modRevision,
      "synod-create-revision": createRevision,
      "synod-version": version,
      ...(lease === NO_LEASE ? {} : { "synod-lease": leaseToText(lease) }),
    })
    .send(Buffer.from(value.buffer, value.byteOffset, value.length));
}

function answerRange(reply: FastifyReply, result: RangeResult): void {
  void reply.send(rangeDocument(result));
}

function urlOf(request: FastifyRequest): string {
  return request.raw.url as string;
}
