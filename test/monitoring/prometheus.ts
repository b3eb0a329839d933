import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { call } from "../harness/process/http.ts";
import { readRules } from "./rules.ts";

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  /** NaN if Prometheus returns NaN. */
  readonly value: number;
}

export interface Point extends Sample {
  readonly atMs: number;
}

export interface FiringAlert {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

interface QueryAnswer {
  readonly data: {
    readonly result: readonly { readonly metric: Record<string, string>; readonly value: readonly [number, string] }[];
  };
}

interface RangeAnswer {
  readonly data: {
    readonly result: readonly {
      readonly metric: Record<string, string>;
      readonly values: readonly [number, string][];
    }[];
  };
}

interface AlertsAnswer {
  readonly data: {
    readonly alerts: readonly {
      readonly labels: Record<string, string>;
      readonly annotations: Record<string, string>;
      readonly state: string;
    }[];
  };
}

/** Twice a second, so that tests do not have to wait. Range queries cover ten scrapes. */
const SCRAPE_INTERVAL = "500ms";
export const RATE_INTERVAL = "5s";

const START_MS = 30_000;

/** A real Prometheus with the chart's alerts. They fire at once instead of after minutes. */
export class Prometheus {
  readonly #url: string;
  readonly stop: () => Promise<void>;

  /** For one that runs already. */
  constructor(url: string, stop = async (): Promise<void> => {}) {
    this.#url = url;
    this.stop = stop;
  }

  /**
   * Starts `program` with these `scrape_configs`, in Prometheus' own format, and these rule files of the chart.
   * Resolves when it is ready.
   */
  static async start(
    program: string,
    scrapeConfigs: readonly object[],
    ruleFiles: readonly string[],
  ): Promise<Prometheus> {
    const directory = await mkdtemp(join(tmpdir(), "synod-prometheus-"));
    const config = {
      global: {
        scrape_interval: SCRAPE_INTERVAL,
        scrape_timeout: SCRAPE_INTERVAL,
        evaluation_interval: SCRAPE_INTERVAL,
      },
      rule_files: ["rules.yaml"],
      scrape_configs: scrapeConfigs,
    };
    // JSON is YAML.
    await writeFile(join(directory, "prometheus.yaml"), JSON.stringify(config));
    await writeFile(join(directory, "rules.yaml"), JSON.stringify({ groups: ruleFiles.map(groupOf) }));
    const child = spawn(
      program,
      [
        `--config.file=${join(directory, "prometheus.yaml")}`,
        `--storage.tsdb.path=${join(directory, "data")}`,
        "--web.listen-address=127.0.0.1:0",
      ],
      { stdio: ["ignore", "ignore", "pipe"] },
    );
    try {
      const address = await untilReady(child);
      return new Prometheus(`http://${address}`, async () => {
        const ended = once(child, "exit");
        child.kill("SIGKILL");
        await ended;
        await rm(directory, { recursive: true, force: true });
      });
    } catch (error) {
      child.kill("SIGKILL");
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  /** The value of an expression: the samples of a vector. */
  async query(expr: string, atMs = Date.now()): Promise<Sample[]> {
    const { data } = await this.#ask<QueryAnswer>(
      `/api/v1/query?time=${atMs / 1_000}&query=${encodeURIComponent(expr)}`,
    );
    return data.result.map(({ metric, value: [, text] }) => ({ labels: metric, value: Number(text) }));
  }

  /** The values of an expression from `fromMs` until now, in the order of time. */
  async range(expr: string, fromMs: number, stepMs: number): Promise<Point[]> {
    const times = `start=${fromMs / 1_000}&end=${Date.now() / 1_000}&step=${stepMs}ms`;
    const { data } = await this.#ask<RangeAnswer>(`/api/v1/query_range?${times}&query=${encodeURIComponent(expr)}`);
    return data.result
      .flatMap(({ metric, values }) =>
        values.map(([at, text]) => ({ labels: metric, value: Number(text), atMs: at * 1_000 })),
      )
      .sort((a, b) => a.atMs - b.atMs);
  }

  async firing(): Promise<FiringAlert[]> {
    const { data } = await this.#ask<AlertsAnswer>("/api/v1/alerts");
    return data.alerts
      .filter(({ state }) => state === "firing")
      .map(({ labels: { alertname = "", ...labels }, annotations }) => ({ name: alertname, labels, annotations }));
  }

  async #ask<Answer>(path: string): Promise<Answer> {
    const { status, body } = await call(`${this.#url}${path}`);
    if (status !== 200) throw new Error(`Prometheus answered ${status} to ${path}: ${body}`);
    return JSON.parse(body) as Answer;
  }
}

function groupOf(file: string): object {
  return { name: file, rules: readRules(file).map((rule) => ("alert" in rule ? { ...rule, for: "0s" } : rule)) };
}

/** Waits until Prometheus is ready and returns the address that it logged. */
function untilReady(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let output = "";
    const fail = (): void => reject(new Error(`Prometheus did not start:\n${output}`));
    const late = setTimeout(fail, START_MS);
    child.on("error", reject);
    child.on("exit", fail);
    child.stderr?.on("data", (chunk: Buffer) => {
      output += chunk.toString("utf8");
      const address = /msg="Listening on".* address=(\S+)/.exec(output)?.[1];
      if (address === undefined || !output.includes("Server is ready to receive web requests")) return;
      clearTimeout(late);
      child.removeAllListeners("exit");
      child.stderr?.removeAllListeners("data").resume();
      resolve(address);
    });
  });
}
