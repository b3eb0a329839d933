// A job on Kubernetes reports its result in its container's termination message, as gzipped JSON in base64.
import { gunzipSync, gzipSync } from "node:zlib";
import { SynodError } from "../errors/synod-error.ts";

/** Kubernetes truncates a longer message. */
export const MAX_MESSAGE_BYTES = 4_096;
const MAX_JSON_BYTES = 256 * 1024;

/** Encodes a job's report. Throws `SYNOD_ERR_BAD_REQUEST` if it is too large, which only access rules can cause. */
export function packMessage(report: object): string {
  const message = gzipSync(JSON.stringify(report), { level: 9 }).toString("base64");
  if (message.length <= MAX_MESSAGE_BYTES) return message;
  throw new SynodError(
    "SYNOD_ERR_BAD_REQUEST",
    "The backup has too many access rules for a job's report. Nothing was changed. Set spec.security.access.",
  );
}

/** Decodes a job's report. Throws if the message is truncated, or unpacks to more than 256 KiB. */
export function unpackMessage(message: string): unknown {
  return JSON.parse(gunzipSync(Buffer.from(message, "base64"), { maxOutputLength: MAX_JSON_BYTES }).toString());
}
