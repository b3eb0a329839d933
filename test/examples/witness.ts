// A pod also runs this file, so it imports only the modules of Node.js.
import type { RequestListener } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";

export interface Delivery {
  readonly replica: string;
  readonly queue: string;
  readonly job: string;
  readonly token: number;
}

const REPORT_MS = 10_000;
/** The partitions are busy most of the time, and a report runs for a third of it. So restarts meet running jobs. */
const WORK_MS = { job: 100, report: 3_000 };
const PUT_EVERY_MS = 20;

/** The receiver for examples/share-work. It judges by the requests that it gets, and asks synod nothing. */
export class Witness {
  readonly deliveries: Delivery[] = [];
  /** The response to a delivery also waits for this. */
  onDelivery: (delivery: Delivery) => unknown = () => {};
  readonly #running = new Set<Delivery>();
  readonly #overlaps: string[] = [];
  readonly #stale: string[] = [];
  readonly #jobs: string[] = [];

  readonly receive: RequestListener = async (request, response) => {
    const delivery = (await json(request).catch(() => null)) as Delivery | null;
    if (delivery === null) return;
    const { queue, job, token } = delivery;
    if (this.deliveries.some((other) => other.queue === queue && other.token > token)) {
      this.#stale.push(job);
      return void response.writeHead(409).end("The token is stale.");
    }
    if ([...this.#running].some((other) => other.queue === queue)) this.#overlaps.push(job);
    this.deliveries.push(delivery);
    this.#running.add(delivery);
    await Promise.all([this.onDelivery(delivery), pause(queue === "reports" ? WORK_MS.report : WORK_MS.job)]);
    this.#running.delete(delivery);
    response.end();
  };

  /** Adds jobs until the returned function is called. */
  load(client: { put(key: string, value: string): Promise<unknown> }): () => Promise<void> {
    const stop = new AbortController();
    const ended = (async () => {
      while (!stop.signal.aborted) {
        const job = `jobs/${"abcdef"[this.#jobs.length % 6]}/${this.#jobs.length}`;
        this.#jobs.push(job);
        await Promise.all([client.put(job, ""), pause(PUT_EVERY_MS)]);
      }
    })();
    return () => {
      stop.abort();
      return ended;
    };
  }

  verdict() {
    const byJob = Map.groupBy(this.deliveries, ({ job }) => job);
    const reports = [...byJob.keys()].filter((job) => job.startsWith("reports/"));
    const times = reports.map((job) => Date.parse(job.slice("reports/".length)));
    return {
      jobs: this.#jobs.length,
      reports: reports.length,
      replicas: new Set(this.deliveries.map(({ replica }) => replica)).size,
      overlaps: this.#overlaps,
      stale: this.#stale,
      repeated: [...byJob].filter(([, all]) => all.length > 1).map(([job]) => job),
      lost: this.#jobs.filter((job) => !byJob.has(job)),
      reportsAfterGap: reports.slice(1).filter((_, index) => times[index + 1] !== Number(times[index]) + REPORT_MS),
    };
  }
}

export const FLAWLESS = { overlaps: [], stale: [], repeated: [], lost: [], reportsAfterGap: [] };
