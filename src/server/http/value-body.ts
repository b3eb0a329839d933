import type { Readable } from "node:stream";
import { atLimit } from "../../base/limit-reached.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { MAX_VALUE_BYTES } from "../../store/limits.ts";

/**
 * How much of an oversized body is still read, in bytes. Many clients read the response only after they have sent the
 * whole body.
 */
const MAX_DISCARDED_BYTES = 8 * 1024 * 1024;

/**
 * Reads the body of a request as a value and calls `done` once. It counts the bytes actually received and ignores
 * Content-Length. A body that is too large for a value fails with `SYNOD_ERR_VALUE_TOO_LARGE`.
 */
export function readValueBody(payload: Readable, done: (error: Error | null, body?: Buffer) => void): void {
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
