import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from "prom-client";
import { type CountedCluster, registerClusterGauges } from "./cluster-gauges.ts";

export interface ControllerSample {
  readonly clusters: readonly CountedCluster[];
  readonly queueDepth: number;
  readonly working: number;
  readonly leaseHeld: boolean;
  readonly eventStreams: number;
}

/** The components that report errors. */
export type ErrorSource = "events" | "lease" | "watch" | "leader";
const ERROR_SOURCES: readonly ErrorSource[] = ["events", "lease", "watch", "leader"];

/** Histogram buckets for the duration of a reconcile pass, in seconds. Membership changes make the long ones. */
const PASS_BUCKETS = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 20, 60];

/** The controller's metrics, in their own registry. Gauges are read on each scrape. */
export class ControllerMetrics {
  readonly #registry = new Registry();
  readonly #passSeconds: Histogram;
  readonly #passes: Counter<"outcome">;
  readonly #actions: Counter<"action" | "outcome">;
  readonly #errors: Counter<"source">;
  readonly #requests: Counter<"verb" | "kind">;

  /** `sample` is called on each scrape. */
  constructor(sample: () => ControllerSample) {
    const registers = [this.#registry];
    const counter = <Label extends string>(name: string, help: string, ...labelNames: Label[]) =>
      new Counter({ name, help, labelNames, registers });
    collectDefaultMetrics({ register: this.#registry });
    this.#passSeconds = new Histogram({
      name: "synod_controller_reconcile_duration_seconds",
      help: "Duration of one reconciliation of one cluster.",
      buckets: PASS_BUCKETS,
      registers,
    });
    this.#passes = counter("synod_controller_reconciles_total", "Reconciliations, by outcome.", "outcome");
    this.#actions = counter(
      "synod_controller_actions_total",
      "Actions on clusters and their objects, by outcome.",
      "action",
      "outcome",
    );
    this.#errors = counter("synod_controller_errors_total", "Errors, by the component that had them.", "source");
    this.#requests = counter("synod_controller_api_requests_total", "Requests to the API server.", "verb", "kind");
    for (const outcome of ["ok", "failed"]) this.#passes.inc({ outcome }, 0);
    for (const source of ERROR_SOURCES) this.#errors.inc({ source }, 0);
    this.#gauge("synod_controller_clusters", "The number of PaxosClusters.", () => sample().clusters.length);
    registerClusterGauges(this.#registry, () => sample().clusters);
    this.#gauge("synod_controller_queue_depth", "Clusters waiting to be reconciled.", () => sample().queueDepth);
    this.#gauge("synod_controller_reconciles_in_progress", "Reconciliations in progress.", () => sample().working);
    this.#gauge("synod_controller_lease_held", "1 while this process holds the Lease.", () =>
      Number(sample().leaseHeld),
    );
    this.#gauge(
      "synod_controller_event_streams",
      "Connected event streams of member pods.",
      () => sample().eventStreams,
    );
  }

  passEnded(seconds: number, outcome: "ok" | "failed"): void {
    this.#passSeconds.observe(seconds);
    this.#passes.inc({ outcome });
  }

  actionEnded(action: string, outcome: "ok" | "failed"): void {
    this.#actions.inc({ action, outcome });
  }

  failed(source: ErrorSource): void {
    this.#errors.inc({ source });
  }

  requested(verb: string, kind: string): void {
    this.#requests.inc({ verb, kind });
  }

  /** All metrics in the Prometheus text format. */
  async scrape(): Promise<{ readonly contentType: string; readonly text: string }> {
    return { contentType: this.#registry.contentType, text: await this.#registry.metrics() };
  }

  close(): void {
    this.#registry.clear();
  }

  #gauge(name: string, help: string, read: () => number): void {
    new Gauge({
      name,
      help,
      registers: [this.#registry],
      collect(): void {
        this.set(read());
      },
    });
  }
}
