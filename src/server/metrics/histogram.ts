import type { Registry } from "prom-client";
import { type Labels, register } from "./sampled.ts";

/** In seconds. Each is about twice the one before. */
const LATENCY_BUCKETS = [0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5];

/** One series of a `BucketTally`. */
export class BucketSeries {
  readonly labels: Labels;
  readonly #bounds: readonly number[];
  /** The last one counts the values above all bounds. */
  readonly #counts: Float64Array;
  #sum = 0;

  constructor(bounds: readonly number[], labels: Labels) {
    this.labels = labels;
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.#bounds.length && value > (this.#bounds[bucket] as number)) bucket += 1;
    (this.#counts[bucket] as number) += 1;
    this.#sum += value;
  }

  values(name: string): object[] {
    const { labels } = this;
    let count = 0;
    const buckets = [...this.#bounds, "+Inf"].map((le, bucket) => {
      count += this.#counts[bucket] as number;
      return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: count };
    });
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: count },
    ];
  }
}

/**
 * A histogram whose buckets are plain numbers until the next scrape. prom-client's own histograms took 3 % of a busy
 * member's CPU time.
 */
export class BucketTally {
  readonly #bounds: readonly number[];
  readonly #series = new Map<string, BucketSeries>();

  /** `bounds` are the inclusive upper bounds of the buckets, in ascending order. */
  constructor(registry: Registry, name: string, help: string, bounds: readonly number[] = LATENCY_BUCKETS) {
    this.#bounds = bounds;
    register(registry, name, help, "histogram", () => [...this.#series.values()].flatMap((each) => each.values(name)));
  }

  /** The series with these labels. Scrapes include it from now on. */
  series(labels: Labels = {}): BucketSeries {
    const key = JSON.stringify(labels);
    const series = this.#series.get(key) ?? new BucketSeries(this.#bounds, labels);
    this.#series.set(key, series);
    return series;
  }

  keepOnly(wanted: (labels: Labels) => boolean): void {
    for (const [key, { labels }] of this.#series) if (!wanted(labels)) this.#series.delete(key);
  }
}
