import type { Registry } from "prom-client";
import { type CallMeter, Code } from "../../net/grpc/call.ts";
import { type BucketSeries, BucketTally } from "../../server/metrics/histogram.ts";
import { Tally, type TallySeries } from "../../server/metrics/counter.ts";

type Method = Readonly<Record<"path" | "kind", string>>;

const LABELS = ["grpc_method", "grpc_service", "grpc_type"] as const;
/** As Go spells them, by code. */
const CODE_NAMES = Object.keys(Code).map((name) => name.replace(/^ok|^./, (start) => start.toUpperCase()));

interface MethodSeries extends Readonly<Record<"started" | "received" | "sent", TallySeries>> {
  /** By code. */
  readonly handled: readonly TallySeries[];
  readonly seconds: BucketSeries;
}

/** Counts the calls of gRPC and of the gateway. A method gets its series with its first call. */
export class CallMetrics {
  readonly #started: Tally<string>;
  readonly #handled: Tally<string>;
  readonly #seconds: BucketTally;
  readonly #bytes: Pick<MethodSeries, "received" | "sent">;
  readonly #methods = new Map<string, MethodSeries>();

  constructor(registry: Registry) {
    this.#started = new Tally(registry, "grpc_server_started_total", "Calls that began.", LABELS);
    this.#handled = new Tally(registry, "grpc_server_handled_total", "Calls that ended.", ["grpc_code", ...LABELS]);
    this.#seconds = new BucketTally(
      registry,
      "grpc_server_handling_seconds",
      "Time from the start of a call to its end.",
    );
    const bytes = (way: string, help: string): TallySeries =>
      new Tally(registry, `etcd_network_client_grpc_${way}_bytes_total`, help, []).series();
    this.#bytes = { received: bytes("received", "Bytes of requests."), sent: bytes("sent", "Bytes of responses.") };
  }

  begin(method: Method): CallMeter {
    return new Meter(this.#methods.get(method.path) ?? this.#add(method));
  }

  #add({ path, kind }: Method): MethodSeries {
    const [, service = "", name = ""] = path.split("/");
    const series = {
      ...this.#bytes,
      started: this.#started.series(name, service, kind),
      handled: CODE_NAMES.map((code) => this.#handled.series(code, name, service, kind)),
      seconds: this.#seconds.series({ grpc_method: name, grpc_service: service, grpc_type: kind }),
    };
    this.#methods.set(path, series);
    return series;
  }
}

class Meter implements CallMeter {
  readonly #startMs = performance.now();
  /** Null after the end. */
  #series: MethodSeries | null;

  constructor(series: MethodSeries) {
    this.#series = series;
    series.started.add();
  }

  received(bytes: number): void {
    this.#series?.received.add(bytes);
  }

  sent(bytes: number): void {
    this.#series?.sent.add(bytes);
  }

  ended(code: Code): void {
    this.#series?.handled[code]?.add();
    this.#series?.seconds.observe((performance.now() - this.#startMs) / 1_000);
    this.#series = null;
  }
}
