import { ERRORS, type ErrorCode, type ErrorKind } from "./table.ts";

/** An error as callers see it, over HTTP and over a client connection. */
export interface ErrorBody {
  readonly code: ErrorCode;
  readonly message: string;
  readonly retryable: boolean;
  readonly outcomeUnknown: boolean;
  readonly details?: Readonly<Record<string, unknown>>;
}

/** Marks a `SynodError`, so that `instanceof` works across all loaded copies of this package. */
const BRAND = Symbol.for("synod.SynodError");

/** An error with a code from the error table. The message defaults to the one in the table. */
export class SynodError extends Error {
  override name = "SynodError";
  readonly code: ErrorCode;
  /** The same call can be made again, and may then succeed. */
  readonly retryable: boolean;
  /** A write may have been executed, or may still be. */
  readonly outcomeUnknown: boolean;
  /** The key, prefix, lock name or lease of the client's call that failed. */
  declare key?: string;
  readonly details: Readonly<Record<string, unknown>> | undefined;

  /**
   * Also recognizes errors from other copies of this package. A program has two copies if it loads the package with
   * both `import` and `require`.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (this !== SynodError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return typeof value === "object" && value !== null && BRAND in value;
  }

  /** `retryable` and `outcomeUnknown` follow from the code. */
  constructor(code: ErrorCode, message?: string, details?: Readonly<Record<string, unknown>>) {
    super(message ?? ERRORS[code].meaning);
    this.code = code;
    ({ retryable: this.retryable, outcomeUnknown: this.outcomeUnknown } = ERRORS[code]);
    this.details = details;
  }

  /** @internal */
  get [BRAND](): true {
    return true;
  }

  /** @internal */
  get kind(): ErrorKind {
    return ERRORS[this.code];
  }

  /** The error as JSON, including the message, which `JSON.stringify` would otherwise leave out. */
  toJSON(): ErrorBody & { readonly key: string | undefined } {
    return { ...this.toBody(), key: this.key };
  }

  /** @internal */
  toBody(): ErrorBody {
    const { retryable, outcomeUnknown } = this.kind;
    const body = { code: this.code, message: this.message, retryable, outcomeUnknown };
    return this.details === undefined ? body : { ...body, details: this.details };
  }
}

/** Adds a period if the text has none, so that another sentence can follow. */
export function asSentence(text: string): string {
  return text.endsWith(".") ? text : `${text}.`;
}

export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is SynodError {
  return error instanceof SynodError && codes.includes(error.code);
}
