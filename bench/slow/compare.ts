import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { LoadProcess } from "../load/process.ts";
import { progress } from "../measure.ts";
import type { BenchOptions } from "../options.ts";
import { MISSING, section } from "../report/report.ts";
import { EtcdSystem } from "../systems/etcd.ts";
import type { EtcdLoad } from "../systems/etcd-load.ts";
import { SynodSystem } from "../systems/synod.ts";
import type { Slowness, System } from "../systems/system.ts";
import type { Figure, Goal, Row } from "./row.ts";
import { DISK_ROWS, NETWORK_ROWS } from "./rows.ts";
import { SlowNetwork } from "../../test/harness/process/slow-network.ts";

const HEADINGS = ["Row", "Figure", "synod", "etcd", "synod / etcd", "goal", "met"];

/** Measures synod and etcd on slow networks and disks. Each row gets a new cluster of each, one at a time. */
export class SlowComparison {
  readonly #directory: string;
  readonly #load: LoadProcess;
  readonly #options: BenchOptions;
  #running: System | null = null;
  #stopped = false;

  constructor(directory: string, load: LoadProcess, options: BenchOptions) {
    this.#directory = directory;
    this.#load = load;
    this.#options = options;
  }

  /** Returns the report. Without `etcdLoad` it measures only synod. */
  async run(etcdLoad: EtcdLoad | null): Promise<string> {
    const lines: string[][] = [];
    for (const row of [...NETWORK_ROWS, ...DISK_ROWS].filter(({ id }) => this.#options.only.has(id))) {
      const synod = await this.#measure(
        row,
        (directory, slow) => new SynodSystem({ ...this.#options, directory, load: this.#load, etcdPort: true, slow }),
      );
      const etcd =
        etcdLoad && (await this.#measure(row, (directory, slow) => new EtcdSystem(directory, etcdLoad, null, slow)));
      lines.push(...linesOf(row, synod, etcd));
    }
    return section("Slow networks and disks", [HEADINGS, ...lines]);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running?.stop();
  }

  /** Returns null if the system fails, for example because it elects no leader. The other rows still run. */
  async #measure(row: Row, create: (directory: string, slow: Slowness) => System): Promise<Figure[] | null> {
    if (this.#stopped) return null;
    const directory = mkdtempSync(join(this.#directory, `${row.id}-`));
    const network = new SlowNetwork();
    const system = create(directory, { network: row.direct ? null : network, syncMs: row.syncMs ?? 0 });
    this.#running = system;
    try {
      await system.start();
      const figures = await row.measure({ ...this.#options, system, network });
      for (const { title, value } of figures) progress(`${row.id}, ${system.name}, ${title}: ${format(value)}`);
      return figures;
    } catch (error) {
      progress(`${row.id}, ${system.name} failed: ${error instanceof Error ? error.message : String(error)}`);
      return null;
    } finally {
      await system.stop();
      network.close();
      rmSync(directory, { recursive: true, force: true });
    }
  }
}

function linesOf({ id }: Row, synod: Figure[] | null, etcd: Figure[] | null): string[][] {
  if (synod === null) {
    const figures = etcd ?? [{ title: MISSING, value: NaN }];
    return figures.map(({ title, value }) => [id, title, "failed", format(value), MISSING, MISSING, "no"]);
  }
  return synod.map(({ title, value, goal }, index) => {
    const etcdValue = etcd?.[index]?.value ?? NaN;
    const ratio = value / etcdValue;
    const verdict = goal === undefined ? [MISSING, MISSING] : judge(goal, goal.ofEtcd ? ratio : value);
    return [
      id,
      title,
      format(value),
      format(etcdValue),
      Number.isFinite(ratio) ? ratio.toFixed(2) : MISSING,
      ...verdict,
    ];
  });
}

/** The cells for the goal and for whether `value` meets it. */
function judge(goal: Goal, value: number): [string, string] {
  const [bound, isMet] =
    "atMost" in goal
      ? [`≤ ${format(goal.atMost)}`, value <= goal.atMost]
      : [`≥ ${format(goal.atLeast)}`, value >= goal.atLeast];
  return [goal.ofEtcd ? `${bound} × etcd` : bound, Number.isNaN(value) ? MISSING : isMet ? "yes" : "no"];
}

function format(value: number): string {
  if (Number.isNaN(value)) return MISSING;
  return value === Infinity ? "failed" : value.toLocaleString("en", { maximumFractionDigits: value < 100 ? 1 : 0 });
}
