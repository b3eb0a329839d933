import { IncomingMessage, ServerResponse } from "node:http";
import { type Account, CHUNK_BYTES } from "./accounting.ts";

/** A request whose body is charged to its connection's account until its response has ended. */
export class CountedRequest extends IncomingMessage {
  /** The memory account that the body is charged to. Null once the response has closed. */
  account: Account | null = null;
  #receivedBytes = 0;
  #countedBytes = 0;

  override push(chunk: Buffer | null, encoding?: BufferEncoding): boolean {
    if (chunk !== null) {
      this.#receivedBytes += chunk.length;
      this.#countedBytes += chunk.length + CHUNK_BYTES;
      this.account?.charge(chunk.length + CHUNK_BYTES);
    }
    return super.push(chunk, encoding);
  }

  /** How much of the body has arrived since the last call. */
  takeReceivedBytes(): number {
    const bytes = this.#receivedBytes;
    this.#receivedBytes = 0;
    return bytes;
  }

  /** Sets the charge for the body to `bytes`. The reader of the body calls this once it has dropped the rest. */
  countOnly(bytes: number): void {
    this.account?.charge(bytes - this.#countedBytes);
    this.#countedBytes = bytes;
  }
}

type Written = (error?: Error | null) => void;

/** A response whose bytes are charged to its connection's account until the operating system has taken them. */
export class CountedResponse extends ServerResponse<CountedRequest> {
  override write(chunk: string | Uint8Array, encoding?: BufferEncoding | Written, callback?: Written): boolean {
    const written = typeof encoding === "function" ? encoding : callback;
    const release = this.#count(chunk);
    return super.write(chunk, typeof encoding === "string" ? encoding : "utf8", (error) => {
      release();
      written?.(error);
    });
  }

  override end(...parameters: unknown[]): this {
    const [chunk] = parameters;
    super.end(...(parameters as []));
    if (this.writableLength > 0 && (typeof chunk === "string" || chunk instanceof Uint8Array))
      this.once("close", this.#count(chunk));
    return this;
  }

  /** Charges a chunk to the account. Returns a function that releases it. */
  #count(chunk: string | Uint8Array): () => void {
    const { account } = this.req;
    const isText = typeof chunk === "string";
    const bytes = CHUNK_BYTES + (isText ? chunk.length : 0);
    account?.charge(bytes);
    if (!isText) account?.hold(chunk);
    return () => {
      account?.charge(-bytes);
      if (!isText) account?.release(chunk);
    };
  }
}
