import type { Registry } from "prom-client";
import { assert } from "../../base/codec/assert.ts";
import { type Labels, register } from "./sampled.ts";

/** One series of a `Tally`. `add` is so cheap that it can be called for each request. */
export class TallySeries {
  #total = 0;

  get total(): number {
    return this.#total;
  }

  add(count = 1): void {
    this.#total += count;
  }
}

/**
 * A counter whose series are plain numbers until the next scrape. prom-client's own counters cost more for each
 * increment.
 */
export class Tally<Label extends string> {
  readonly #labelNames: readonly Label[];
  readonly #series = new Map<string, { readonly labels: Labels; readonly series: TallySeries }>();

  constructor(registry: Registry, name: string, help: string, labelNames: readonly Label[]) {
    this.#labelNames = labelNames;
    register(registry, name, help, "counter", () =>
      Array.from(this.#series.values(), ({ labels, series }) => ({ labels, value: series.total })),
    );
  }

  /** The series with these label values, in the order of the label names. Scrapes include it from now on, even at 0. */
  series(...values: readonly string[]): TallySeries {
    assert(values.length === this.#labelNames.length, "each label has a value");
    const key = values.join("\0");
    const found = this.#series.get(key);
    if (found !== undefined) return found.series;
    const series = new TallySeries();
    const labels = Object.fromEntries(this.#labelNames.map((name, index) => [name, values[index] as string]));
    this.#series.set(key, { labels, series });
    return series;
  }
}
