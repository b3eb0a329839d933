import type { Metric, Registry } from "prom-client";

export type Labels = Readonly<Record<string, string | number>>;

/** A series without a value is left out. */
export type Series = readonly [labels: Labels, value: number | boolean | null];

/** A metric that keeps no state. It is a counter if its name ends with `_total`, unless `type` says otherwise. */
export type Sampled<Sample> = readonly [
  name: string,
  help: string,
  read: (sample: Sample) => number | boolean | readonly Series[],
  type?: "gauge",
];

/** Adds a metric that asks for its values at each scrape. */
export function register(registry: Registry, name: string, help: string, type: string, values: () => object[]): void {
  const header = { name, help, type, aggregator: "sum" };
  // A registry needs only these fields of a metric.
  registry.registerMetric({ ...header, get: async () => ({ ...header, values: values() }) } as unknown as Metric);
}

/** Registers the rows. Returns the function that takes the sample for the next scrapes. */
export function sampled<Sample>(registry: Registry, rows: readonly Sampled<Sample>[]): (sample: Sample) => void {
  let latest: Sample | null = null;
  for (const [name, help, read, type = name.endsWith("_total") ? "counter" : "gauge"] of rows)
    register(registry, name, help, type, () => {
      const found = latest === null ? [] : read(latest);
      const series: readonly Series[] = typeof found === "object" ? found : [[{}, found]];
      return series.flatMap(([labels, value]) => (value === null ? [] : { labels, value: Number(value) }));
    });
  return (sample) => void (latest = sample);
}

/** One row for each field of a sample. */
export function fieldRows<Field extends string>(
  table: Readonly<Record<Field, readonly [name: string, help: string]>>,
): Sampled<Readonly<Record<Field, number | boolean>>>[] {
  return (Object.keys(table) as Field[]).map((field) => [...table[field], (sample) => sample[field]]);
}
