import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import type { Account } from "../memory-accounting/accounting.ts";

/** The status codes of gRPC. */
export const Code = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

export type Code = (typeof Code)[keyof typeof Code];

/** The server's side of one call. After the call has ended or was canceled, its methods do nothing. */
export interface Call {
  /** The method, such as `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The client's connection. With TLS, it is a `TLSSocket`. */
  readonly socket: Socket;
  /** The HTTP headers of the request. */
  readonly headers: IncomingHttpHeaders;
  /** The memory account of that connection. */
  readonly account: Account;
  /** True while too much data is waiting to be sent. The listener's `drained` is called when that clears. */
  readonly congested: boolean;
  /** A handler sets this to have the call counted in the metrics. */
  meter?: CallMeter;
  /** The first value of a request header. `name` is in lower case. */
  metadata(name: string): string | undefined;
  /** Sends one message, which consists of these parts. The caller must not change them afterward. */
  send(...parts: Uint8Array[]): void;
  /**
   * Makes the next calls of `send` continue one message, until it has `length` bytes. If the call ends before that, the
   * client gets no status, and is told to retry only if `isSafeToRetry`.
   */
  beginMessage(length: number, isSafeToRetry: boolean): void;
  /** Ends the call once all queued messages have been sent. */
  end(code: Code, message?: string): void;
  /**
   * Delivers no messages and no `halfClosed` until `resume`. Flow control then slows the client down. A message that is
   * already being decompressed still arrives, which cannot happen if you pause from the `CallHandler` or `message`.
   */
  pause(): void;
  resume(): void;
}

/** Counts one call for the metrics. Sizes are those of protobuf messages. */
export interface CallMeter {
  received(bytes: number): void;
  sent(bytes: number): void;
  /** Records the status of the call. If it is called again, only the first code counts. */
  ended(code: Code): void;
}

/** Receives the client's events for one call. Its methods must not throw. */
export interface CallListener {
  /** `bytes` is never modified, but may be a view into a larger buffer. Copy any data that you keep for long. */
  message(bytes: Buffer): void;
  /** The client has finished sending, but is still reading. */
  halfClosed(): void;
  /** The call is no longer congested. */
  drained(): void;
  /** The call has ended, for any reason. Called exactly once, after all other callbacks. */
  closed(): void;
}

/** Starts to serve a call. It may end the call before it returns. */
export type CallHandler = (call: Call) => CallListener;

/**
 * The first value of a header, which is the one that etcd reads. Node joins the values of a repeated header with ", ".
 * For example, python-etcd3 sends `token` twice over TLS. No value that we read contains a comma.
 */
export function firstValue(header: string | string[] | undefined): string | undefined {
  return header?.toString().split(",", 1)[0];
}
