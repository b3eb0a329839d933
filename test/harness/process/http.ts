import { type IncomingMessage, request } from "node:http";

export interface Answer {
  readonly status: number;
  readonly revision: number | null;
  /** The error code; null if the request succeeded. */
  readonly code: string | null;
  readonly body: string;
}

export interface Call {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly timeoutMs?: number;
}

/** Sends one request on a new connection. Rejects after a timeout, 45 s by default. */
export function call(
  url: string,
  { method = "GET", headers = {}, body, timeoutMs = 45_000 }: Call = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, headers, agent: false, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
      const chunks: Buffer[] = [];
      response.on("data", (chunk: Buffer) => chunks.push(chunk));
      response.on("error", reject);
      response.on("end", () => resolve(answerOf(response, Buffer.concat(chunks).toString("utf8"))));
    });
    sent.on("error", reject).end(body);
  });
}

function answerOf({ statusCode: status = 0, headers }: IncomingMessage, body: string): Answer {
  const header = headers["synod-mod-revision"];
  const fields = parseObject(body);
  const revision = header === undefined ? fields["revision"] : Number(header);
  return {
    status,
    revision: typeof revision === "number" ? revision : null,
    code: status >= 400 && typeof fields["code"] === "string" ? fields["code"] : null,
    body,
  };
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

export const put = (
  url: string,
  key: string,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> => call(`${url}/v1/kv/${key}`, { method: "PUT", body, headers });

/** A linearizable read from one member. */
export const get = (url: string, key: string): Promise<Answer> => call(`${url}/v1/kv/${key}`);

/** The value of a member's metric that has no labels; NaN if there is none. */
export async function metric(url: string, name: string): Promise<number> {
  const { body } = await call(`${url}/metrics`);
  return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(body)?.[1]);
}
