/** An error response from etcd. Its text identifies the error. */
export class EtcdError extends Error {}

/** etcd's JSON gateway: 64-bit integers are strings, bytes are base64, and fields with the value zero are left out. */
export class Gateway {
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  async call<T>(path: string, body: object): Promise<T> {
    const response = await fetch(`${this.#url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
    const answer = (await response.json()) as T & { readonly message?: string };
    if (!response.ok) throw new EtcdError(answer.message);
    return answer;
  }

  /** Calls a streaming method with one request. Yields its answers until the caller stops. */
  async *stream<T>(path: string, body: object): AsyncGenerator<T, void> {
    const cancel = new AbortController();
    const options = { method: "POST", body: JSON.stringify(body), signal: cancel.signal };
    const response = await fetch(`${this.#url}/v3/${path}`, options);
    const decoder = new TextDecoder();
    let received = "";
    try {
      for await (const bytes of response.body as ReadableStream<Uint8Array>) {
        const lines = (received + decoder.decode(bytes, { stream: true })).split("\n");
        received = lines.pop() as string;
        for (const line of lines) yield (JSON.parse(line) as { result: T }).result;
      }
    } finally {
      cancel.abort();
    }
  }
}
