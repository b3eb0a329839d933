import type { IncomingMessage, ServerResponse } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { onTestFinished, vi } from "vitest";
import { BackupBucket } from "../../../src/backup/files/backup-bucket.ts";
import { Scratch } from "../../harness/program.ts";
import { serve } from "../../support/serve.ts";

/** The reaction of a store to `If-None-Match` on an upload. A number is the status of its error `NotImplemented`. */
export type Condition = "honors" | "ignores" | 501 | 400;

/** An S3 store in memory, with the objects of one bucket. It checks no signature. */
export class FakeBucket {
  readonly objects: Map<string, string> = new Map();
  /** The `Authorization` header of each request. */
  readonly signatures: string[] = [];
  /** Runs before each request takes effect. It can delay the request, or answer it. A listing has the method LIST. */
  before: (method: string, name: string, response: ServerResponse) => unknown = () => {};
  /** A temporary directory, with the SDK's files `config` and `credentials` if a test writes them. */
  readonly home: string;
  readonly #condition: Condition;

  private constructor(condition: Condition, home: string) {
    this.#condition = condition;
    this.home = home;
  }

  /** Replaces all AWS settings of this process until the test ends, so that the SDK can reach no other host. */
  static async start(condition: Condition = "honors"): Promise<FakeBucket> {
    const scratch = new Scratch();
    const fake = new FakeBucket(condition, scratch.directory());
    onTestFinished(() => {
      vi.unstubAllEnvs();
      return scratch.clean();
    });
    for (const name of Object.keys(process.env)) if (/^AWS_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
    for (const [name, value] of Object.entries({
      HOME: fake.home,
      AWS_CONFIG_FILE: join(fake.home, "config"),
      AWS_SHARED_CREDENTIALS_FILE: join(fake.home, "credentials"),
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_ENDPOINT_URL: await serve((request, response) => void fake.#serve(request, response)),
      AWS_ACCESS_KEY_ID: "tester",
      AWS_SECRET_ACCESS_KEY: "secret",
    }))
      vi.stubEnv(name, value);
    return fake;
  }

  /** A new client, like that of another process. */
  open(attempts: number = 3): BackupBucket {
    return new BackupBucket("backups", "", { attempts, backOffMs: 1, idleMs: 120_000 });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://localhost");
    const prefix = searchParams.has("list-type") ? (searchParams.get("prefix") ?? "") : null;
    const [method = "", name] =
      prefix === null ? [request.method, pathname.slice("/backups/".length)] : ["LIST", prefix];
    const isConditional = request.headers["if-none-match"] === "*";
    this.signatures.push(request.headers.authorization ?? "");
    if (isConditional && typeof this.#condition === "number")
      return refuse(response, this.#condition, "NotImplemented");
    const body = String(await buffer(request));
    await this.before(method, name, response);
    if (response.writableEnded) return undefined;
    if (method === "LIST") return response.end(listing([...this.objects.keys()].filter((key) => key.startsWith(name))));
    const stored = this.objects.get(name);
    if (method === "GET") return stored === undefined ? refuse(response, 404, "NoSuchKey") : response.end(stored);
    if (method === "DELETE") this.objects.delete(name);
    else if (isConditional && this.#condition === "honors" && stored !== undefined)
      return refuse(response, 412, "PreconditionFailed");
    else this.objects.set(name, body);
    return response.end();
  }
}

export function listing(names: readonly string[]): string {
  const contents = names.map((name) => `<Contents><Key>${name}</Key></Contents>`).join("");
  return `<ListBucketResult><IsTruncated>false</IsTruncated>${contents}</ListBucketResult>`;
}

export function refuse(response: ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>The store says no.</Message></Error>`);
}
