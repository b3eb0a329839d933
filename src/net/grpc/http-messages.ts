import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";

/** The common part of requests over HTTP/1.1 and HTTP/2. The names and their meaning are Node's. */
export interface HttpRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  readonly readableLength: number;
  /** A chunk is valid only during the call. */
  on(event: "data", listener: (chunk: Buffer) => void): unknown;
  once(event: "end", listener: () => void): unknown;
  /** Asks the client for no more data. Data within its window can still arrive. */
  pause(): unknown;
  resume(): unknown;
  /**
   * Sets the memory charged for the body to `bytes`, once its reader has dropped the rest. Otherwise the whole body
   * stays charged until the response closes.
   */
  countOnly(bytes: number): void;
}

/** The response to an `HttpRequest`. Its text is charged to the connection's account until it is sent. */
export interface HttpResponse {
  readonly req: HttpRequest;
  statusCode: number;
  readonly headersSent: boolean;
  readonly writableNeedDrain: boolean;
  readonly writableEnded: boolean;
  readonly destroyed: boolean;
  /** The name must be in lower case. */
  setHeader(name: string, value: string): unknown;
  write(text: string): unknown;
  end(text: string): unknown;
  destroy(): unknown;
  on(event: "drain" | "close", listener: () => void): unknown;
}

export type HttpHandler = (request: HttpRequest, response: HttpResponse) => void;
