import type { FastifyInstance, FastifyReply } from "fastify";
import {
  commandOf,
  fencingToken,
  type KeyWrite,
  resultOfWrite,
  type WriteConditions,
} from "../../api/conditional-write.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { DEFAULT_RANGE_LIMIT } from "../../base/defaults.ts";
import { about, badRequest, integer, integerFrom, oneOf, text } from "../../base/input/checks.ts";
import { refusalError } from "../../api/refusal.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type Command, encodeCommand, validateCommand, NO_RETRY } from "../../store/commands.ts";
import { includesKey, isToTheEnd, keysWithPrefix, rangeAfter } from "../../store/key-range.ts";
import { getQuery } from "../../store/queries.ts";
import { NO_LEASE, type RangeResult } from "../../store/records.ts";
import { sendError } from "./http-errors.ts";
import { ignoreContentType, readLeaseId } from "./json-body.ts";
import { positionIn } from "./named-cluster.ts";
import { deleted, page, STAMP, written } from "./openapi/key-responses.ts";
import { anyBytes, consistency, decimal, keyIn, pageCursor, utf8Bytes } from "./parameters.ts";
import { cursorsIn, rangeDocument } from "./record-documents.ts";
import { RETRY_HEADER } from "./idempotency-key.ts";
import { type Given, type Route, route, RAW_BYTES } from "./routes.ts";
import { sendRead } from "./send-in-slice.ts";
import type { Readable } from "node:stream";
import { atLimit } from "../../base/limit-reached.ts";
import { MAX_VALUE_BYTES } from "../../store/limits.ts";

const PATH = "/v1/kv";
const KEY_PREFIX = `${PATH}/`;
const NO_BYTES = new Uint8Array(0);

const KEY = { key: about("It may contain slashes.", keyIn(anyBytes)) };
const CONDITIONS = {
  prevRevision: about("Writes only if the key has this revision. 0 means that it does not exist.", decimal()),
  lockKey: about("Writes only while the lock with this key is held. It needs `fencingToken`.", keyIn(anyBytes)),
  fencingToken: about("The token of the lock in `lockKey`.", decimal(fencingToken)),
};
const PUT_QUERY = { ...CONDITIONS, lease: about("The key vanishes when this lease ends.", readLeaseId) };
const MOMENT = { revision: about("Reads the state at this revision. Default: the latest.", decimal()), consistency };
const RANGE = {
  prefix: about("Lists only the keys that start with this.", utf8Bytes),
  limit: about(`The most items on a page. Default: ${DEFAULT_RANGE_LIMIT}.`, decimal(integerFrom(1, MAX_RANGE_LIMIT))),
  after: about("Starts after this key.", anyBytes),
  cursor: about(
    "The `cursor` of the previous page. It continues that list at its revision. It does not go with `after`.",
    pageCursor,
  ),
  only: about("`keys` leaves out the values, and `count` leaves out the items.", oneOf("keys", "count")),
  ...MOMENT,
};
const RECORD_HEADERS = {
  "Synod-Mod-Revision": { schema: integer, required: true },
  "Synod-Create-Revision": { schema: integer, required: true },
  "Synod-Version": { schema: integer, required: true },
  "Synod-Lease": { schema: readLeaseId },
  "Synod-Time-Ms": { schema: STAMP.timeMs },
  "Synod-Author": { schema: about("As `author` in a list, but percent-encoded.", text) },
} as const;

/** The key-value routes. They need the body parser that `acceptAnyBody` installs. */
export function kvRoutes(): readonly Route[] {
  return [
    route({
      id: "putKey",
      summary: "Store the body as the value of a key",
      method: "PUT",
      path: `${KEY_PREFIX}*`,
      access: "client",
      params: KEY,
      query: PUT_QUERY,
      bodyLimit: MAX_VALUE_BYTES + MAX_DISCARDED_BYTES,
      headers: RETRY_HEADER,
      responds: written,
      handler: (input, request, reply) => {
        const value = (request.body as Buffer | undefined) ?? NO_BYTES;
        write(reply, { type: "put", key: input.key, value, lease: input.lease ?? NO_LEASE }, input);
      },
    }),
    route({
      id: "deleteKey",
      summary: "Delete a key",
      method: "DELETE",
      path: `${KEY_PREFIX}*`,
      access: "client",
      params: KEY,
      query: CONDITIONS,
      headers: RETRY_HEADER,
      responds: deleted,
      handler: (input, _request, reply) => write(reply, { type: "delete", key: input.key }, input),
    }),
    route({
      id: "getKey",
      summary: "Read the value of a key",
      method: "GET",
      path: `${KEY_PREFIX}*`,
      access: "client",
      head: true,
      params: KEY,
      query: MOMENT,
      responds: { 200: { description: "The value.", content: RAW_BYTES, headers: RECORD_HEADERS } },
      handler: (input, _request, reply) =>
        sendRead(reply, getQuery(input.key, input.revision), answerKey, input.consistency),
    }),
    route({
      id: "listKeys",
      summary: "List keys in byte order",
      method: "GET",
      path: PATH,
      access: "client",
      head: true,
      query: RANGE,
      responds: page,
      handler: (input, _request, reply) => list(reply, input),
    }),
  ];
}

/** Makes `app` treat every body as a value, byte for byte. Its content type may be anything, or absent. */
export function acceptAnyBody(app: FastifyInstance): void {
  ignoreContentType(app);
  app.addContentTypeParser("*", (_request, payload, done) => readValueBody(payload, done));
}

/**
 * How much of an oversized body is still read, in bytes. Many clients read the response only after they have sent the
 * whole body.
 */
const MAX_DISCARDED_BYTES = 8 * 1024 * 1024;

/**
 * Reads the body of a request as a value and calls `done` once. It counts the bytes actually received and ignores
 * Content-Length. A body that is too large for a value fails with `SYNOD_ERR_VALUE_TOO_LARGE`.
 */
function readValueBody(payload: Readable, done: (error: Error | null, body?: Buffer) => void): void {
  let chunks: Buffer[] = [];
  let length = 0;
  const finish = (error: Error | null, body?: Buffer): void => {
    payload.off("data", onData).off("end", onEnd).off("error", onError);
    done(error, body);
  };
  const onData = (chunk: Buffer): void => {
    length += chunk.length;
    if (length <= MAX_VALUE_BYTES) chunks.push(chunk);
    else chunks = [];
    if (length > MAX_VALUE_BYTES + MAX_DISCARDED_BYTES)
      finish(atLimit("valueBytes", new SynodError("SYNOD_ERR_VALUE_TOO_LARGE")));
  };
  const onEnd = (): void => {
    if (length > MAX_VALUE_BYTES) return finish(atLimit("valueBytes", new SynodError("SYNOD_ERR_VALUE_TOO_LARGE")));
    finish(null, chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, length));
  };
  const onError = (): void =>
    finish(new SynodError("SYNOD_ERR_BAD_REQUEST", "The connection ended before the whole body arrived."));
  payload.on("data", onData).on("end", onEnd).on("error", onError);
}

function guardOf({ lockKey: key, fencingToken: token }: Given<typeof CONDITIONS>): WriteConditions["guard"] {
  if (key === undefined && token === undefined) return null;
  if (key === undefined || token === undefined) throw badRequest("Give both lockKey and fencingToken, or neither.");
  return { key, token };
}

function write(reply: FastifyReply, keyWrite: KeyWrite, input: Given<typeof CONDITIONS & typeof RETRY_HEADER>): void {
  const conditions = { prevRevision: input.prevRevision ?? null, guard: guardOf(input) };
  const retry = input["Idempotency-Key"] ?? NO_RETRY;
  const command = encodeCommand({ ...commandOf(keyWrite, conditions), retry } as Command);
  validateCommand(command);
  reply.request.client.service.write(command, (outcome) => {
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

function list(reply: FastifyReply, input: Given<typeof RANGE>): void {
  const { service } = reply.request.client;
  const cursor = positionIn(service, input.cursor);
  const { prefix = NO_BYTES, after, limit = DEFAULT_RANGE_LIMIT, only } = input;
  const [keys, revision] = [keysWithPrefix(prefix), input.revision || (cursor?.revision ?? 0)];
  if (cursor !== undefined && after !== undefined) throw badRequest("Give either cursor or after.");
  if (cursor !== undefined && (revision !== cursor.revision || !includesKey(keys, cursor.after)))
    throw badRequest("The cursor is from a list with another prefix or revision.");
  // A cursor records where its range ends, so a request for a later page needs no prefix. If it has one, the prefix can
  // end the range sooner.
  const end = cursor !== undefined && (isToTheEnd(keys) || includesKey(keys, cursor.end)) ? cursor.end : keys.end;
  const range = rangeAfter({ ...keys, end }, cursor?.after ?? after);
  const query = { type: "range", ...range, revision, limit, ...(only && { only }) } as const;
  const answer = (_: FastifyReply, page: RangeResult): void => {
    // Report the revision of the first page on later pages too, so that a watch that starts from it misses no change.
    const shown = cursor === undefined ? page : { ...page, revision };
    void reply.send(rangeDocument(query, shown, cursorsIn(service.identity().cluster)));
  };
  sendRead(reply, query, answer, input.consistency);
}

function answerKey(reply: FastifyReply, { items, revision }: RangeResult): void {
  const [record] = items;
  if (record === undefined) return sendError(reply, new SynodError("SYNOD_ERR_NOT_FOUND", undefined, { revision }));
  const { value, modRevision, createRevision, version, lease, timeMs, author } = record;
  void reply
    .headers({
      "content-type": "application/octet-stream",
      "cache-control": "no-store",
      "x-content-type-options": "nosniff",
      "synod-mod-revision": modRevision,
      "synod-create-revision": createRevision,
      "synod-version": version,
      ...(lease === NO_LEASE ? {} : { "synod-lease": leaseToText(lease) }),
      ...(timeMs !== undefined && { "synod-time-ms": timeMs }),
      ...(author !== undefined && { "synod-author": encodeURI(author) }),
    })
    .send(Buffer.from(value.buffer, value.byteOffset, value.length));
}
