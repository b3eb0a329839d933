import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { Readable } from "node:stream";
import { createSecureContext, getCACertificates } from "node:tls";
import { S3 } from "@aws-sdk/client-s3";
import { SynodError } from "../../base/errors/synod-error.ts";
import { nameTaken } from "./backup-directory.ts";
import type { BackupStore, Listing } from "./backup-store.ts";
import { uploadIfAbsent } from "./bucket-claims.ts";
import {
  type Attempt,
  BUCKET_LIMITS,
  type BucketLimits,
  isNotImplemented,
  regionOf,
  statusOf,
  withRetries,
} from "./bucket-retries.ts";
import { hasOwnEndpoint, readCredentials } from "./bucket-settings.ts";
import { reading } from "./local-files.ts";

/** S3's limit for one request. A multipart upload would leave parts behind when its job is killed. */
const MAX_UPLOAD_BYTES = 5 * 1024 ** 3;
/** The most pages of one listing. A page has up to 1,000 objects. */
const MAX_PAGES = 200;
/** An upload is sent in parts of this size. Each resets the idle timeout, so a slow upload does not look stalled. */
const PART_BYTES = 64 * 1024;
const PRECONDITION_FAILED = 412;

/** Backups in a directory of an S3 bucket. Endpoint, region and credentials come from the usual AWS settings. */
export class BackupBucket implements BackupStore {
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #limits: BucketLimits;
  #client: { readonly credentials: string; readonly s3: S3 } | null = null;
  /** Looked up for the first request. A store that names another region replaces it. */
  #region: Promise<string> | undefined;
  /** False once the store has refused `If-None-Match` on an upload, as Backblaze B2 does. */
  #takesCondition = true;

  /** `prefix` is empty or ends with a slash. */
  constructor(bucket: string, prefix: string, limits: BucketLimits = BUCKET_LIMITS) {
    this.#bucket = bucket;
    this.#prefix = prefix;
    this.#limits = limits;
  }

  locate(name: string): string {
    return `s3://${this.#bucket}/${this.#prefix}${name}`;
  }

  async list(directory = ""): Promise<Listing> {
    const listing = new Map<string, number>();
    let next: string | undefined;
    for (let pages = 0; pages < MAX_PAGES; pages++) {
      const query = { Bucket: this.#bucket, Prefix: this.#prefix + directory, Delimiter: "/", ContinuationToken: next };
      const page = await this.#request("list", directory, ({ abortSignal }) =>
        this.#s3.listObjectsV2(query, { abortSignal }),
      );
      const { Contents: files = [], CommonPrefixes: directories = [] } = page;
      for (const { Key: key, Size: bytes = 0 } of [
        ...files,
        ...directories.map(({ Prefix }) => ({ Key: Prefix, Size: 0 })),
      ])
        // Copy the name through a Buffer, because a sliced string would keep the whole response in memory.
        if (key && key !== query.Prefix) listing.set(Buffer.from(key.slice(this.#prefix.length)).toString(), bytes);
      // Reject a response that is no S3 listing, so that a page from some other web server does not pass for an empty
      // archive.
      if (page.IsTruncated === undefined)
        throw new SynodError("SYNOD_ERR_BUCKET", `The answer for ${this.locate("")} is no list. Check the endpoint.`);
      if (!page.IsTruncated) return listing;
      next = page.NextContinuationToken;
    }
    throw new SynodError(
      "SYNOD_ERR_BUCKET",
      `${this.locate("")} has too many objects. Give backups their own directory.`,
    );
  }

  read<T>(name: string, consume: (parts: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
    return this.#request("read", name, async ({ abortSignal, track }) => {
      const { Body: body } = await this.#s3.getObject(this.#object(name), { abortSignal });
      return consume(track(body as Readable));
    });
  }

  stage(scratch: string): Promise<string> {
    return Promise.resolve(join(scratch, "upload"));
  }

  /** Uploads the file, reads it back and compares the two. Deletes the upload if it is corrupt. */
  async add(name: string, staged: string, nameHasDigest: boolean = false): Promise<void> {
    const sent = await reading(staged, () => measure(createReadStream(staged), MAX_UPLOAD_BYTES));
    if (sent.bytes > MAX_UPLOAD_BYTES)
      throw new SynodError("SYNOD_ERR_BUCKET", "The backup is over 5 GiB, the limit of an upload. Save it to a file.");
    const upload = (needsCondition: boolean): Promise<boolean> =>
      this.#upload(name, () => createReadStream(staged), sent, needsCondition);
    const created = await (nameHasDigest ? upload(false) : uploadIfAbsent(this, name, upload));
    // Compare the stored bytes even if the object already existed: after a lost response, the retry finds our own
    // upload, and only its bytes distinguish it from somebody else's.
    const kept = await this.read(name, (parts) => measure(parts, sent.bytes));
    if (kept.sha256 === sent.sha256) return;
    if (!created) throw nameTaken(this.locate(name));
    const outcome = await this.remove(name).then(
      () => "The object was deleted.",
      () => "Delete the object by hand.",
    );
    throw new SynodError(
      "SYNOD_ERR_BUCKET",
      `${this.locate(name)} differs from the upload: sent ${sent.bytes} bytes, read back ${kept.bytes}. ${outcome}`,
    );
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.tryPut(name, bytes);
  }

  /** Like `put`, but returns false if the store answers that the object exists. */
  async tryPut(name: string, bytes: Uint8Array): Promise<boolean> {
    const parts = Array.from({ length: Math.ceil(bytes.length / PART_BYTES) }, (_, at) =>
      bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES),
    );
    return this.#upload(name, () => Readable.from(parts), await measure(Readable.from(parts), Infinity), false);
  }

  async remove(name: string): Promise<void> {
    await this.#request("delete", name, ({ abortSignal }) =>
      this.#s3.deleteObject(this.#object(name), { abortSignal }),
    );
  }

  /**
   * Returns false if the store answers that the object exists. A store that refuses `If-None-Match` gets the upload
   * without it, unless `needsCondition` is set.
   */
  #upload(name: string, open: () => Readable, { bytes, md5 }: Measured, needsCondition: boolean): Promise<boolean> {
    return this.#request("upload", name, async ({ abortSignal, track }) => {
      const condition = (needsCondition || this.#takesCondition) && { IfNoneMatch: "*" };
      const headers = { ...this.#object(name), ContentLength: bytes, ContentMD5: md5, ...condition };
      const unreadable = Promise.withResolvers<never>();
      // Listen for errors at once, because opening the file can fail before the upload reads from it.
      const file = open().on("error", unreadable.reject);
      const body = Readable.from(track(file), { objectMode: false }).on("error", unreadable.reject);
      try {
        await Promise.race([this.#s3.putObject({ ...headers, Body: body }, { abortSignal }), unreadable.promise]);
        return true;
      } catch (error) {
        if (statusOf(error) === PRECONDITION_FAILED) return false;
        if (isNotImplemented(error)) this.#takesCondition = false;
        throw error;
      } finally {
        file.destroy();
      }
    });
  }

  /** The S3 client. It is recreated when the credential files change, so that new credentials need no restart. */
  get #s3(): S3 {
    const files = readCredentials();
    if (this.#client?.credentials !== files.join())
      this.#client = { credentials: files.join(), s3: connect(files, () => (this.#region ??= configuredRegion())) };
    return this.#client.s3;
  }

  #object(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name };
  }

  #request<T>(verb: string, name: string, request: (attempt: Attempt) => Promise<T>): Promise<T> {
    return withRetries(`${verb} ${this.locate(name)}`, this.#limits, (attempt) =>
      request(attempt).catch((error: unknown) => {
        // The SDK's `followRegionRedirects` would send the body of an upload again, after its stream has ended.
        const region = regionOf(error);
        if (region !== undefined) this.#region = Promise.resolve(region);
        throw error;
      }),
    );
  }
}

/** The SDK's region, with two additions: the AWS CLI's `AWS_DEFAULT_REGION`, and a default for stores without regions. */
async function configuredRegion(): Promise<string> {
  const { env } = process;
  return env["AWS_REGION"] || env["AWS_DEFAULT_REGION"] || new S3().config.region().catch(() => "us-east-1");
}

function connect([accessKeyId, secretAccessKey = "", ca]: readonly string[], region: () => Promise<string>): S3 {
  const ignore = (): void => {};
  const agent = { keepAlive: true, maxSockets: 50, proxyEnv: process.env };
  // Allow a partial chain, because the CA that is configured for the bucket may be an intermediate one.
  const trust = { allowPartialTrustChain: true, ...(ca && { ca: [...getCACertificates(), ca] }) };
  return new S3({
    region,
    // Non-AWS servers rarely have a host name for each bucket, and many reject the SDK's default checksums.
    forcePathStyle: hasOwnEndpoint(),
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    maxAttempts: 1,
    ...(accessKeyId && { credentials: { accessKeyId, secretAccessKey } }),
    // Pass our own HTTP agents. If the SDK created them, it would ignore their options for large uploads.
    requestHandler: {
      httpAgent: new http.Agent(agent),
      httpsAgent: new https.Agent({ ...agent, secureContext: createSecureContext(trust) }),
    },
    // Silence the SDK, which would print that it cannot retry an upload just before we retry it.
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  });
}

interface Measured {
  readonly bytes: number;
  readonly sha256: string;
  /** Lets the server reject a corrupt upload. Buckets with Object Lock require it. */
  readonly md5: string;
}

/** The size and hashes of a stream. Stops reading once it has seen more than `maxBytes`. */
async function measure(parts: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Measured> {
  const [sha256, md5] = [createHash("sha256"), createHash("md5")];
  let bytes = 0;
  for await (const part of parts) {
    sha256.update(part);
    md5.update(part);
    bytes += part.length;
    if (bytes > maxBytes) break;
  }
  return { bytes, sha256: sha256.digest("base64"), md5: md5.digest("base64") };
}
