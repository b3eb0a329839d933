import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText } from "../../base/input/text-file.ts";

/**
 * Reads the S3 key id, secret key and CA from the directory `SYNOD_BUCKET_CREDENTIALS`. A missing file gives "", so
 * that the usual AWS settings apply.
 */
export function readCredentials(): string[] {
  const directory = process.env["SYNOD_BUCKET_CREDENTIALS"];
  if (!directory) return [];
  const paths = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "ca.crt"].map((name) => join(directory, name));
  return paths.map((path) => (existsSync(path) ? decodeText(readFileSync(path), path).trim() : ""));
}

/** Whether the environment names the endpoint of a store, in place of Amazon S3. */
export function hasOwnEndpoint(): boolean {
  return Boolean(process.env["AWS_ENDPOINT_URL_S3"] || process.env["AWS_ENDPOINT_URL"]);
}

/**
 * Keeps the SDK from asking EC2's metadata service for a region, if the store has its own endpoint and keys. The SDK
 * takes this setting only from the environment. So call this once, at the start of a command that uses a bucket.
 */
export function disableNeedlessEc2Metadata(): void {
  if (hasOwnEndpoint() && (process.env["AWS_ACCESS_KEY_ID"] || readCredentials()[0]))
    process.env["AWS_EC2_METADATA_DISABLED"] ??= "true";
}
