import { setTimeout as pause } from "node:timers/promises";
import type { S3ServiceException } from "@aws-sdk/client-s3";
import { asSentence, SynodError } from "../../base/errors/synod-error.ts";
import { backOffMs } from "../../base/time/back-off.ts";

export interface BucketLimits {
  /** The maximum number of attempts for a request, including the first. */
  readonly attempts: number;
  /** The pause before the first retry, in milliseconds. It doubles with each retry. */
  readonly backOffMs: number;
  /** An attempt fails if no bytes are transferred for this long, in milliseconds. */
  readonly idleMs: number;
}

export const BUCKET_LIMITS: BucketLimits = { attempts: 4, backOffMs: 500, idleMs: 30_000 };

/** The 4xx statuses that are retried: request timeout, a concurrent conditional write, and too many requests. */
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([408, 409, 429]);
const MAX_REASON_CHARS = 300;

/** One attempt at a request. */
export interface Attempt {
  /** Aborts when the attempt is over. */
  readonly abortSignal: AbortSignal;
  /** Streams a body through, and resets the idle timeout on each chunk. */
  track(parts: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
}

/**
 * Retries a request to S3 after network errors, timeouts, server errors and failures to get a container's credentials.
 * The SDK cannot do this for streamed bodies. Throws `SYNOD_ERR_BUCKET`, with `what` naming the failed action. A
 * `SynodError` thrown by the request is not retried.
 */
export async function withRetries<T>(
  what: string,
  { attempts, backOffMs: firstMs, idleMs }: BucketLimits,
  request: (attempt: Attempt) => Promise<T>,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await tryOnce(idleMs, request);
    } catch (error) {
      if (error instanceof SynodError || !(error instanceof Error)) throw error;
      if (tries >= attempts || !isTransient(error)) {
        const effort = tries === 1 ? "" : ` after ${tries} attempts`;
        throw new SynodError("SYNOD_ERR_BUCKET", `Cannot ${what}${effort}: ${reasonOf(error)}`, {
          missing: error.name === "NoSuchKey",
          refused: tries === 1 && !isTransient(error),
        });
      }
      await pause(backOffMs({ firstMs, mostMs: Infinity }, tries, 0));
    }
  }
}

/** Whether a request of `withRetries` was refused at its first attempt, so that it can have no effect later. */
export function wasRefused(error: unknown): boolean {
  return error instanceof SynodError && error.details?.["refused"] === true;
}

async function tryOnce<T>(idleMs: number, request: (attempt: Attempt) => Promise<T>): Promise<T> {
  const abort = new AbortController();
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => abort.abort());
  const idle = Promise.withResolvers<never>();
  const timer = setTimeout(() => idle.reject(new Error(`no response for ${idleMs} ms`)), idleMs);
  cleanUp.adopt(timer, clearTimeout);
  async function* track(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const part of parts) {
      timer.refresh();
      yield part;
    }
  }
  return await Promise.race([request({ abortSignal: abort.signal, track }), idle.promise]);
}

/** The HTTP status in an SDK error, or undefined if there was no response. */
export function statusOf(error: unknown): number | undefined {
  return (error as { $metadata?: { httpStatusCode?: number } } | null)?.$metadata?.httpStatusCode;
}

/** Whether the store lacks a feature that the request has used. Not every store says so with the status 501. */
export function isNotImplemented(error: unknown): boolean {
  return statusOf(error) === 501 || (error instanceof Error && error.name === "NotImplemented");
}

/** The bucket's region, if the store has named it in a redirect or in the refusal of a malformed request. */
export function regionOf(error: unknown): string | undefined {
  const status = statusOf(error);
  if (status !== 301 && status !== 400) return undefined;
  return (error as S3ServiceException).$response?.headers["x-amz-bucket-region"];
}

function isTransient(error: Error): boolean {
  // The next attempt leaves out the header that the store may lack, or goes to the bucket's region.
  if (isNotImplemented(error) || regionOf(error) !== undefined) return true;
  // Only a container's service can recover by itself. Other sources of credentials may prompt the user each time.
  if (error.name === "CredentialsProviderError") return containerVariable() !== undefined;
  // Amazon S3 ends a stalled upload with this error, and the status 400.
  if (error.name === "RequestTimeout") return true;
  const status = statusOf(error);
  // An error with a status below 300 means that the body was truncated.
  return status === undefined || status < 300 || status >= 500 || TRANSIENT_STATUSES.has(status);
}

function reasonOf(error: NodeJS.ErrnoException): string {
  const message = error.message.slice(0, MAX_REASON_CHARS);
  if (error.name === "CredentialsProviderError")
    return `found no credentials. ${asSentence(message)} ${credentialsAdvice()}`;
  const region = regionOf(error);
  const status = statusOf(error);
  const kind = status === undefined ? error.code : `HTTP ${status} ${error.name}`;
  return `${message}${kind === undefined ? "" : ` (${kind})`}${region === undefined ? "" : `. The bucket's region is ${region}.`}`;
}

/** The name of the variable with which EKS Pod Identity or ECS points to its service for credentials, if one is set. */
function containerVariable(): string | undefined {
  return Object.keys(process.env).find((name) => /^AWS_CONTAINER_CREDENTIALS_(FULL|RELATIVE)_URI$/.test(name));
}

/** The SDK tries several sources, and reports only the last one. That hides a failure of EKS Pod Identity or of ECS. */
function credentialsAdvice(): string {
  const endpoint = containerVariable();
  const source = endpoint === undefined ? "your AWS profile or role" : `the service at ${endpoint}`;
  return `Check ${source}, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`;
}
