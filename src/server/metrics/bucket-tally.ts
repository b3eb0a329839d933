import type { Metric, Registry } from "prom-client";

/**
 * A histogram whose buckets are plain numbers until the next scrape. prom-client's own histograms took 3 % of a busy
 * member's CPU time.
 */
export class BucketTally {
  readonly #name: string;
  readonly #bounds: readonly number[];
  /** The last one counts the values above all bounds. */
  readonly #counts: Float64Array;
  #sum = 0;

  /** `bounds` are the inclusive upper bounds of the buckets, in ascending order. */
  constructor(registry: Registry, name: string, help: string, bounds: readonly number[]) {
    this.#name = name;
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
    const header = { name, help, type: "histogram", aggregator: "sum" };
    // A registry needs only these fields of a metric.
    registry.registerMetric({
      ...header,
      get: async () => ({ ...header, values: this.#values() }),
    } as unknown as Metric);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.#bounds.length && value > (this.#bounds[bucket] as number)) bucket += 1;
    (this.#counts[bucket] as number) += 1;
    this.#sum += value;
  }

  #values(): object[] {
    let count = 0;
    const buckets = [...this.#bounds, "+Inf"].map((le, bucket) => {
      count += this.#counts[bucket] as number;
      return { metricName: `${this.#name}_bucket`, labels: { le }, value: count };
    });
    return [
      ...buckets,
      { metricName: `${this.#name}_sum`, labels: {}, value: this.#sum },
      { metricName: `${this.#name}_count`, labels: {}, value: count },
    ];
  }
}
