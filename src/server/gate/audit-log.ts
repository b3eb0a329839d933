/** Why a request was refused. It is the label of `synod_access_refusals_total`. */
export type RefusalReason = "plain" | "unauthenticated" | "forbidden";

export interface AuditEntry {
  readonly who: string;
  /** The client's IP address, if the API passes it on. */
  readonly address: string | undefined;
  readonly what: string;
}

export interface AuditOutput {
  readonly log: Readonly<Record<"info" | "warn", (fields: object, message: string) => void>>;
  readonly metrics: { refused(reason: RefusalReason): void; servedPlain(): void };
}

/**
 * How many refusals are logged each second. Each `RefusalReason` has its own budget, so that unauthenticated clients
 * cannot drown out the refusals of known clients.
 */
const LINES_PER_SECOND = 10;
/** A client's recurring request is logged once per `seconds`. Beyond `clients` clients, every request is logged. */
const RECURRING = { seconds: 600, clients: 100 };

/** Logs and counts refusals. It never sees tokens or values. */
export class AuditLog {
  /** When an unauthenticated client was last served, in milliseconds since 1970. */
  lastPlainMs: number | null = null;
  readonly #output: AuditOutput;
  readonly #counts = new Map<RefusalReason, number>();
  readonly #recurring = new Set<string>();
  #seconds = 0;

  constructor(output: AuditOutput) {
    this.#output = output;
  }

  refused(reason: RefusalReason, entry: AuditEntry): void {
    this.#output.metrics.refused(reason);
    const count = (this.#counts.get(reason) ?? 0) + 1;
    this.#counts.set(reason, count);
    if (count <= LINES_PER_SECOND) this.#output.log.warn({ audit: reason, ...entry }, "request refused");
  }

  /** Logs that a client was allowed to take a backup, or to change membership or leadership. */
  privileged(entry: AuditEntry): void {
    this.#output.log.info({ audit: "allowed", ...entry }, "privileged request");
  }

  /** Like `privileged`, for a request that the same client sends all the time. */
  recurring(entry: AuditEntry): void {
    const key = JSON.stringify(entry);
    if (!this.#recurring.has(key)) this.privileged(entry);
    if (this.#recurring.size < RECURRING.clients) this.#recurring.add(key);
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
    if (++this.#seconds % RECURRING.seconds === 0) this.#recurring.clear();
  }
}
