/** Why a request was refused. It is the label of `synod_access_refusals_total`. */
export type RefusalReason = "plain" | "unauthenticated" | "forbidden";

export interface AuditEntry {
  readonly who: string;
  /** The caller's IP address, if the API passes it on. */
  readonly address: string | undefined;
  readonly what: string;
}

export interface AuditOutput {
  readonly log: Readonly<Record<"info" | "warn", (fields: object, message: string) => void>>;
  readonly metrics: { refused(reason: RefusalReason): void; servedPlain(): void };
}

/** Each reason has its own budget, so that anonymous callers cannot drown out the refusals of known clients. */
const LINES_PER_SECOND = 10;

/** Logs and counts refusals. It never sees tokens or values. */
export class AuditLog {
  /** When a client without an identity was last served, in milliseconds since 1970. */
  lastPlainMs: number | null = null;
  readonly #output: AuditOutput;
  readonly #counts = new Map<RefusalReason, number>();

  constructor(output: AuditOutput) {
    this.#output = output;
  }

  refused(reason: RefusalReason, entry: AuditEntry): void {
    this.#output.metrics.refused(reason);
    const count = (this.#counts.get(reason) ?? 0) + 1;
    this.#counts.set(reason, count);
    if (count <= LINES_PER_SECOND) this.#output.log.warn({ audit: reason, ...entry }, "request refused");
  }

  /** Logs that a caller was allowed to take a backup, or to change membership or leadership. */
  privileged(entry: AuditEntry): void {
    this.#output.log.info({ audit: "allowed", ...entry }, "privileged request");
  }

  servedPlain(nowMs: number): void {
    this.lastPlainMs = nowMs;
    this.#output.metrics.servedPlain();
  }

  /** Call this once a second. */
  tick(): void {
    for (const [reason, count] of this.#counts) {
      const skipped = count - LINES_PER_SECOND;
      if (skipped > 0) this.#output.log.warn({ audit: reason, skipped }, "more requests were refused than logged");
    }
    this.#counts.clear();
  }
}
