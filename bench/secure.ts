import { join } from "node:path";
import { formatTable } from "../src/cli/table.ts";
import { credentialsIn } from "../src/local/dev-credentials.ts";
import { KEY_FOLDER } from "../src/local/dev-folder.ts";
import { LoadProcess } from "./load/process.ts";
import { progress } from "./measure.ts";
import type { BenchOptions } from "./options.ts";
import { EtcdSystem } from "./systems/etcd.ts";
import type { EtcdLoad } from "./systems/etcd-load.ts";
import { SynodSystem } from "./systems/synod.ts";
import type { System } from "./systems/system.ts";
import { type Workload, WORKLOADS } from "./workloads.ts";

/** The goal for the throughput of a secure cluster, relative to a plain one. */
const MIN_SHARE_OF_PLAIN = 0.75;
const HEAD = ["ops/s", "synod, secure", "synod, plain", "etcd, TLS", "secure / plain", "secure / etcd"];

/** Compares synod with TLS and a token against plain synod, and against etcd with TLS. */
export class SecureComparison {
  /** Start them in this order: etcd uses the certificate of the secure cluster. */
  readonly systems: readonly System[];
  readonly #load: LoadProcess;

  constructor(folder: string, plainLoad: LoadProcess, etcdLoad: EtcdLoad | null) {
    const keyFolder = join(folder, "secure", KEY_FOLDER);
    this.#load = new LoadProcess(null, { SYNOD_CREDENTIALS: credentialsIn(keyFolder) });
    this.systems = [
      new SynodSystem({ folder: join(folder, "secure"), load: this.#load, profileFolder: null, secure: true }),
      new SynodSystem({ folder: join(folder, "plain"), load: plainLoad, profileFolder: null }),
      ...(etcdLoad === null ? [] : [new EtcdSystem(join(folder, "etcd"), etcdLoad, keyFolder)]),
    ];
  }

  /** Measures puts and reads, and returns a table of the medians. */
  async run(options: BenchOptions): Promise<string> {
    try {
      for (const system of this.systems) await system.start();
      const rows: string[][] = [];
      for (const workload of WORKLOADS) {
        if (options.only.has(workload.id) && (workload.op === "put" || workload.op === "read"))
          rows.push(rowOf(workload, await this.#measure(workload, options)));
      }
      return formatTable(HEAD, rows);
    } finally {
      await this.#load.stop();
    }
  }

  /** The systems take turns, so that other work on the machine affects all of them. Round 0 warms them up. */
  async #measure(workload: Workload, { rounds, scale }: BenchOptions): Promise<number[]> {
    const measured = this.systems.map((system) => ({ system, rates: [] as number[] }));
    for (let round = 0; round <= rounds; round++) {
      progress(`${workload.id}, ${round === 0 ? "warm-up" : `round ${round} of ${rounds}`}`);
      for (const { system, rates } of measured) {
        const { opsPerSecond, failures } = await system.measure(workload, Math.ceil(workload.ops * scale));
        if (failures > 0) throw new Error(`${failures} requests to ${system.name} failed.`);
        if (round > 0) rates.push(opsPerSecond);
      }
    }
    return measured.map(({ rates }) => rates.toSorted((a, b) => a - b)[rates.length >> 1] as number);
  }
}

function rowOf({ title, minRatio }: Workload, [secure = 0, plain = 0, etcd]: readonly number[]): string[] {
  const ratio = (other: number | undefined, goal: number | null): string =>
    other === undefined ? "-" : (secure / other).toFixed(2) + (goal === null ? "" : ` (goal ${goal})`);
  const rates = [secure, plain, etcd].map((rate) => rate?.toFixed(0) ?? "-");
  return [title, ...rates, ratio(plain, MIN_SHARE_OF_PLAIN), ratio(etcd, minRatio)];
}
