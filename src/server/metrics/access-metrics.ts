import { type Counter, Gauge, type Registry } from "prom-client";
import { counter } from "./constructors.ts";

const REASONS = ["plain", "unauthenticated", "forbidden"] as const;

/** The metrics about clients' principals and the member's certificate. */
export class AccessMetrics {
  readonly #plain: Counter;
  readonly #refusals: Counter<"reason">;
  readonly #start: Gauge;
  readonly #expiry: Gauge;
  readonly #problems: Gauge;

  constructor(registry: Registry) {
    const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers: [registry] });
    this.#plain = counter(
      registry,
      "synod_plain_requests_total",
      "Requests served without TLS or without credentials under Accept, including each lease renewal on the etcd port. A client with an open watch or WebSocket also counts once a second.",
    );
    this.#refusals = counter(
      registry,
      "synod_access_refusals_total",
      "Requests that were denied access, by reason.",
      "reason",
    );
    for (const reason of REASONS) this.#refusals.inc({ reason }, 0);
    this.#start = gauge("synod_certificate_start_timestamp_seconds", "When the certificate became valid, or 0.");
    this.#expiry = gauge("synod_certificate_expiry_timestamp_seconds", "When the certificate expires, or 0.");
    this.#problems = gauge(
      "synod_security_problems",
      "Security files that are missing, broken, expired or out of date.",
    );
  }

  servedPlain(): void {
    this.#plain.inc();
  }

  refused(reason: (typeof REASONS)[number]): void {
    this.#refusals.inc({ reason });
  }

  filesRead(certificate: { readonly startMs: number; readonly expiresMs: number } | null, problems: number): void {
    this.#start.set((certificate?.startMs ?? 0) / 1000);
    this.#expiry.set((certificate?.expiresMs ?? 0) / 1000);
    this.#problems.set(problems);
  }
}
