import {
  type Dashboard,
  fill,
  type Look,
  type NamedExpression,
  queriesOf,
  readDashboard,
} from "../../tools/dashboards/read.ts";
import { type FiringAlert, type Point, type Prometheus, RATE_INTERVAL, type Sample } from "./prometheus.ts";

/** The step is shorter than a scrape, so that a chart has points between the scrapes of two members. */
const STEPS = { stepMs: 200, rateInterval: RATE_INTERVAL };

/** The tiles of the first screen. */
export const FIRST_TILES = readDashboard("synod-elections.json")
  .panels.filter(({ type, row }) => type === "stat" && row === undefined)
  .map(({ title }) => title);

/** A dashboard with the data that Grafana would show. By default, its time range begins when it is opened. */
export class Shown {
  readonly #prometheus: Prometheus;
  readonly #dashboard: Dashboard;
  readonly #choice: Readonly<Record<string, string>>;
  readonly #steps: typeof STEPS;
  readonly #fromMs: number;

  /** `choice` has the values of the variables at the top of the dashboard. */
  constructor(
    prometheus: Prometheus,
    name: string,
    choice: Readonly<Record<string, string>>,
    steps = STEPS,
    fromMs = Date.now(),
  ) {
    this.#fromMs = fromMs;
    this.#steps = steps;
    this.#prometheus = prometheus;
    this.#dashboard = readDashboard(`synod-${name}.json`);
    this.#choice = choice;
  }

  /** The result of a panel's first query at one time. */
  panel(title: string, atMs = Date.now()): Promise<Sample[]> {
    return this.#prometheus.query(this.#fill(this.#query(title), atMs), atMs);
  }

  /** The text of a tile, such as "3" or "no quorum (red)". */
  async tile(title: string, atMs = Date.now()): Promise<string> {
    const looks = (await this.panel(title, atMs)).map((sample) => this.#look(title, sample));
    return looks.map(({ text, color }) => (color === undefined ? text : `${text} (${color})`)).join(", ") || "No data";
  }

  /** The points of a chart, or all that a tile has said. */
  async overTime(title: string): Promise<(Point & Look)[]> {
    const points = await this.#range(this.#query(title));
    return points.map((point) => ({ ...point, ...this.#look(title, point) }));
  }

  /** The titles of the queries that have no data. */
  async blank(): Promise<string[]> {
    const titles: string[] = [];
    for (const query of queriesOf(this.#dashboard)) {
      const samples = await (query.instant === true ? this.#prometheus.query(this.#fill(query)) : this.#range(query));
      if (samples.every(({ value }) => Number.isNaN(value))) titles.push(query.title);
    }
    return titles;
  }

  #range(query: NamedExpression): Promise<Point[]> {
    return this.#prometheus.range(this.#fill(query), this.#fromMs, this.#steps.stepMs);
  }

  #query(title: string): NamedExpression {
    const query = queriesOf(this.#dashboard).find((one) => one.title === title);
    if (query === undefined) throw new RangeError(`no panel ${title}`);
    return query;
  }

  #look(title: string, { labels, value }: Sample): Look {
    const panel = this.#dashboard.panels.find((one) => one.title === title);
    const look = panel?.fieldConfig?.defaults.mappings?.[0]?.options[value] ?? { text: String(value) };
    return panel?.options?.textMode === "name" ? { ...look, text: labels["pod"] ?? "" } : look;
  }

  #fill({ expr }: NamedExpression, toMs = Date.now()): string {
    return fill(expr, {
      ...this.#choice,
      __rate_interval: this.#steps.rateInterval,
      __interval: `${this.#steps.stepMs}ms`,
      __interval_ms: String(this.#steps.stepMs),
      __range: `${Math.max(1, toMs - this.#fromMs)}ms`,
      __range_s: String((toMs - this.#fromMs) / 1_000),
    });
  }
}

/** The sorted values of one label. */
export function labelsOf(samples: readonly Sample[], label: string): string[] {
  return samples.map(({ labels }) => labels[label] ?? "").sort();
}

/** The firing alerts as "Name" or "Name/member", sorted and unique, without slowness, which depends on the machine. */
export function namesOfFiring(alerts: readonly FiringAlert[]): string[] {
  const named = alerts
    .filter(({ name }) => name !== "SynodSlow")
    .map(({ name, labels }) => {
      const member = labels["pod"];
      return member === undefined ? name : `${name}/${member}`;
    });
  return [...new Set(named)].sort();
}
