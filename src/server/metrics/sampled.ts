import { Counter, Gauge, type LabelValues, type Registry } from "prom-client";

/** The labels and value of one Prometheus series. A series whose value is null is not exported. */
export type Series<Label extends string> = readonly [labels: LabelValues<Label>, value: number | boolean | null];

/** How to read a metric with labels from a sample. */
export interface Labelled<Sample> {
  readonly labelNames: readonly string[];
  readonly series: (sample: Sample) => readonly Series<string>[];
}

/** A metric that shows a part of a sample. It is a counter if its name ends with `_total`, unless `type` says otherwise. */
export type Sampled<Sample> = readonly [
  name: string,
  help: string,
  read: ((sample: Sample) => number | boolean) | Labelled<Sample>,
  type?: "gauge",
];

export function labelled<Sample, Label extends string>(
  labelNames: readonly Label[],
  series: (sample: Sample) => readonly Series<NoInfer<Label>>[],
): Labelled<Sample> {
  return { labelNames, series };
}

/** Registers a Prometheus metric for each row. Returns a function that sets them all from a sample. */
export function sampled<Sample>(registry: Registry, rows: readonly Sampled<Sample>[]): (sample: Sample) => void {
  const metrics = rows.map(([name, help, read, type]) => {
    const { labelNames, series }: Labelled<Sample> =
      typeof read === "function" ? labelled([], (sample) => [[{}, read(sample)]]) : read;
    const options = { name, help, labelNames, registers: [registry] };
    return { metric: name.endsWith("_total") && type !== "gauge" ? new Counter(options) : new Gauge(options), series };
  });
  return (sample) => {
    for (const { metric, series } of metrics) {
      // Reset and increment, because a counter has no `set`. That also drops stale series, such as a removed peer's.
      metric.reset();
      for (const [labels, value] of series(sample)) if (value !== null) metric.inc(labels, Number(value));
    }
  };
}

/** Turns a table of metric names and help texts into rows for `sampled`. Each reads the sample's field of its key. */
export function fieldRows<Field extends string>(
  table: Readonly<Record<Field, readonly [name: string, help: string]>>,
): Sampled<Readonly<Record<Field, number | boolean>>>[] {
  return (Object.keys(table) as Field[]).map((field) => [...table[field], (sample) => sample[field]]);
}
