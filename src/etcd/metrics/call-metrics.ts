import type { Counter, Histogram, Registry } from "prom-client";
import { type CallMeter, Code } from "../../net/grpc/call.ts";
import { counter, latencyHistogram } from "../../server/metrics/constructors.ts";

type Method = Readonly<Record<"path" | "kind", string>>;

const LABELS = ["grpc_method", "grpc_service", "grpc_type"] as const;
/** The names of gRPC's status codes as Go spells them, such as `NotFound`, indexed by code. */
const CODE_NAMES = Object.keys(Code).map((name) => name.replace(/^ok|^./, (start) => start.toUpperCase()));

interface MethodSeries extends Readonly<Record<"started" | "received" | "sent", Counter.Internal>> {
  /** The counters of finished calls, indexed by gRPC status code. */
  readonly handled: readonly Counter.Internal[];
  readonly seconds: Histogram.Internal<string>;
}

/** Counts the calls of gRPC and of the gateway. A method gets its series with its first call. */
export class CallMetrics {
  readonly #started: Counter;
  readonly #handled: Counter;
  readonly #seconds: Histogram;
  readonly #bytes: Pick<MethodSeries, "received" | "sent">;
  readonly #methods = new Map<string, MethodSeries>();

  constructor(registry: Registry) {
    this.#started = counter(registry, "grpc_server_started_total", "Calls that began.", ...LABELS);
    this.#handled = counter(registry, "grpc_server_handled_total", "Calls that ended.", "grpc_code", ...LABELS);
    this.#seconds = latencyHistogram(
      registry,
      "grpc_server_handling_seconds",
      "Time from the start of a call to its end.",
      ...LABELS,
    );
    const bytes = (way: string, help: string): Counter =>
      counter(registry, `etcd_network_client_grpc_${way}_bytes_total`, help);
    this.#bytes = { received: bytes("received", "Bytes of requests."), sent: bytes("sent", "Bytes of responses.") };
  }

  begin(method: Method): CallMeter {
    return new Meter(this.#methods.get(method.path) ?? this.#add(method));
  }

  #add({ path, kind }: Method): MethodSeries {
    const [, service = "", name = ""] = path.split("/");
    const labels = { grpc_method: name, grpc_service: service, grpc_type: kind };
    const series = {
      ...this.#bytes,
      started: this.#started.labels(labels),
      handled: CODE_NAMES.map((code) => this.#handled.labels({ grpc_code: code, ...labels })),
      seconds: this.#seconds.labels(labels),
    };
    for (const handled of series.handled) handled.inc(0);
    this.#seconds.zero(labels);
    this.#methods.set(path, series);
    return series;
  }
}

class Meter implements CallMeter {
  readonly #startMs = performance.now();
  /** Null once the call has ended. */
  #series: MethodSeries | null;

  constructor(series: MethodSeries) {
    this.#series = series;
    series.started.inc();
  }

  received(bytes: number): void {
    this.#series?.received.inc(bytes);
  }

  sent(bytes: number): void {
    this.#series?.sent.inc(bytes);
  }

  ended(code: Code): void {
    this.#series?.handled[code]?.inc();
    this.#series?.seconds.observe((performance.now() - this.#startMs) / 1_000);
    this.#series = null;
  }
}
