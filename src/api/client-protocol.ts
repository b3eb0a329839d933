import { ByteReader, DecodeError } from "../base/codec/byte-reader.ts";
import type { ByteWriter } from "../base/codec/byte-writer.ts";
import { LIMITS } from "../base/limits.ts";
import type { Query } from "../store/queries.ts";
import type { Waiter } from "../store/watch-types.ts";
import { readQuery, writeQuery } from "./query-codec.ts";
import type { Consistency } from "./types.ts";
import { readWatchOptions, type WatchOptions, writeWatchOptions } from "./watch-messages.ts";

/*
 * The client protocol: binary WebSocket messages in both directions, at CLIENT_PATH. A message is a sequence
 * of requests or of replies. The client chooses the id of each request, and the reply repeats it. Replies may come in
 * any order. Integers are little-endian, `bytes` and `text` follow a u32 length, and u53 takes eight bytes.
 *
 *     request   op u8, id u32 (not 0), then by op:
 *       write   command bytes, as src/store/commands.ts encodes them
 *       read    local u8, query as in query-codec.ts
 *       status  nothing
 *       wait    key bytes, token u53; begins a watch for the turn of a lock's waiter, see `Waiter`
 *
 * watch-messages.ts describes watches, and replies.ts the replies. An error with id 0 concerns the whole connection,
 * which then closes:
 *   SYNOD_ERR_BAD_REQUEST   a message could not be parsed
 *   SYNOD_ERR_STOPPING      the member is stopping; it has not executed the requests that are still unanswered
 *
 * A member that is about to stop sends the reply `leaving`, and serves on for a moment. The client should connect to
 * another member meanwhile, and then close this connection.
 *
 * The handshake names the client's cluster and the member's, with the headers of other-cluster.ts. A connection that
 * opened before the member had a cluster ends with SYNOD_ERR_STOPPING once it has one.
 *
 * While large requests arrive, the member sends pongs without a ping, because the client's ping may be behind them.
 */

export const CLIENT_PATH = "/v1/client";

/**
 * In a handshake, each side's version of this protocol. A side that leaves the header out counts as version 1, which
 * has no times and authors in its records, and cannot wait for a lock. Members refuse such a client.
 */
export const PROTOCOL_HEADER = "synod-protocol";
export const PROTOCOL = 2;

/** Size limit for a message to a member. */
export const MAX_MESSAGE_BYTES = LIMITS.messageBytes.value;

/** Size limit for a message from a member. The largest message holds a change with two maximum-size values. */
export const MAX_REPLY_BYTES = 4 * 1024 * 1024;

/** Limit on the unanswered requests of one connection. Further ones are refused with `SYNOD_ERR_BUSY`. */
export const MAX_OUTSTANDING = LIMITS.linkRequests.value;

/** Limit on the watches of one connection, and so of one client. Further ones are refused with `SYNOD_ERR_BUSY`. */
export const MAX_WATCHES = LIMITS.linkWatches.value;

/** The id of an error that concerns the whole connection. */
export const CONNECTION_ID = 0;

/** Highest `limit` of a range request. */
export const MAX_RANGE_LIMIT = LIMITS.rangeLimit.value;

export type Request =
  | { readonly op: "write"; readonly id: number; readonly command: Uint8Array }
  | { readonly op: "read"; readonly id: number; readonly consistency: Consistency; readonly query: Query }
  | { readonly op: "status"; readonly id: number }
  | { readonly op: "watch"; readonly id: number; readonly watch: WatchOptions }
  | ({ readonly op: "wait"; readonly id: number } & Omit<Waiter, "contenders">)
  | { readonly op: "unwatch"; readonly id: number };

const WRITE = 1;
const STATUS = 4;
const READ = 5;
const WATCH = 6;
const UNWATCH = 7;
const WAIT = 8;

export function writeWriteRequest(writer: ByteWriter, id: number, command: Uint8Array): void {
  writer.u8(WRITE).u32(id).bytes(command);
}

export function writeReadRequest(writer: ByteWriter, id: number, query: Query, consistency: Consistency): void {
  writeQuery(
    writer
      .u8(READ)
      .u32(id)
      .u8(consistency === "local" ? 1 : 0),
    query,
  );
}

export function writeStatusRequest(writer: ByteWriter, id: number): void {
  writer.u8(STATUS).u32(id);
}

export function writeWatchRequest(writer: ByteWriter, id: number, options: WatchOptions): void {
  const { waiter } = options;
  if (waiter === undefined) writeWatchOptions(writer.u8(WATCH).u32(id), options);
  else writer.u8(WAIT).u32(id).bytes(waiter.key).u53(waiter.token);
}

/** `id` is the id of the watch to end. */
export function writeUnwatchRequest(writer: ByteWriter, id: number): void {
  writer.u8(UNWATCH).u32(id);
}

/** Reads the next request of a message. Byte fields are views into the message. Throws `DecodeError`. */
export function readRequest(reader: ByteReader): Request {
  const op = reader.u8();
  const id = reader.u32();
  if (id === CONNECTION_ID) throw new DecodeError("a request's id is 0");
  switch (op) {
    case WRITE:
      return { op: "write", id, command: reader.bytes() };
    case READ:
      return { op: "read", id, consistency: readConsistency(reader), query: readQuery(reader) };
    case STATUS:
      return { op: "status", id };
    case WATCH:
      return { op: "watch", id, watch: readWatchOptions(reader) };
    case WAIT:
      return { op: "wait", id, key: reader.bytes(), token: reader.u53() };
    case UNWATCH:
      return { op: "unwatch", id };
    default:
      throw new DecodeError(`unknown request ${op}`);
  }
}

function readConsistency(reader: ByteReader): Consistency {
  return reader.boolean() ? "local" : "linearizable";
}
