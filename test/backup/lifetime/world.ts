import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { idOf, parseFileName } from "../../../src/backup/archive/archive-file.ts";
import { Archiver } from "../../../src/backup/archiver/archiver.ts";
import type { ArchiveOptions } from "../../../src/backup/archiver/full-backups.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { type ModelCluster, parseBackup, Truth } from "./cluster.ts";
import { GatedDirectory } from "./directory.ts";
import { type Line, Oracle, orRefusal } from "./oracle.ts";
import { Interleaver } from "./interleaver.ts";

export const HOUR_MS = 3_600_000;
export const TASKS = ["copy", "save", "tidy", "report"] as const;
/** The operations that fail. A killed process runs on, but nothing that it does has an effect. */
const OUTAGES = {
  killed: /./,
  "no store": /list|read|write|remove/,
  "no room": /write/,
  "no deletes": /remove/,
  "no members": /call/,
  "lost answers": /answer/,
};

/** An address. Its archivers may outlive the cluster behind it. */
export interface Site {
  cluster: ModelCluster;
  readonly retentionMs: number;
}

export interface Archive {
  readonly name: string;
  readonly oracle: Oracle;
  /** The timelines whose files or promises have changed since the last check. */
  readonly touched: Set<Line>;
}

/** The process of one archiver. */
export interface Process {
  readonly name: string;
  readonly site: Site;
  readonly archive: Archive;
  readonly archiver: Archiver;
  readonly retentionMs: number;
  skewMs: number;
  outage: keyof typeof OUTAGES | null;
}

/** Clusters, their archivers and two archives. */
export class World {
  readonly truth = new Truth();
  readonly random: SeededRandom;
  readonly interleaver: Interleaver;
  readonly archives: readonly [Archive, Archive];
  /** Retention survives a wrong clock on one side. So each run has at most one such side. */
  readonly wrongClocks: "none" | "leaders" | "archivers";
  /** The clusters whose copies may meet in one timeline, because no archiver can tell them apart in time. */
  readonly mayMix = new Set<string>();
  readonly trace: string[] = [];
  sites: Site[] = [];
  processes: Process[] = [];
  readonly #directory: string;
  #started = 0;

  constructor(seed: number, directory: string) {
    this.#directory = directory;
    this.random = new SeededRandom(seed);
    this.interleaver = new Interleaver(this.random.fork());
    this.wrongClocks = this.random.pick(["none", "leaders", "archivers"] as const);
    const archive = (name: string): Archive => {
      const oracle = new Oracle(new GatedDirectory(join(directory, name)), this.truth, this.random.fork());
      return { name, oracle, touched: new Set() };
    };
    this.archives = [archive("first"), archive("second")];
  }

  say(line: string): void {
    this.trace.push(`  ${line}`);
  }

  startArchiver(site: Site, archive: Archive, retentionMs = site.retentionMs): void {
    const name = `archiver ${++this.#started}`;
    const own: Omit<Process, "archiver"> = { name, site, archive, retentionMs, skewMs: 0, outage: null };
    const nowMs = (): number => this.truth.nowMs;
    const options: ArchiveOptions = {
      archive: archive.name,
      name: archive.name,
      store: this.storeFor(archive, own),
      members: this.#membersFor(own),
      retentionMs,
      scratch: this.#directory,
      check: async (file) => parseBackup(readFileSync(file)),
      clock: { nowMs, wallMs: () => nowMs() + own.skewMs, random: () => 0, schedule: () => assert.fail() },
      say: (line) => this.say(`${name}: ${line}`),
    };
    this.processes.push(Object.assign(own, { archiver: new Archiver(options, new AbortController().signal) }));
    this.say(`${name} copies ${site.cluster.record.cluster} to ${archive.name}, and keeps ${retentionMs / HOUR_MS} h`);
  }

  kill(process: Process): void {
    this.say(`${process.name} is killed`);
    process.outage = "killed";
    this.processes = this.processes.filter((each) => each !== process);
  }

  begin(process: Process, task: (typeof TASKS)[number]): void {
    this.interleaver.start(process, task, async () => {
      const error = await orRefusal(process.archiver[task]().then(() => {}));
      if (error !== undefined) this.say(`${process.name} cannot ${task}: ${error}`);
    });
  }

  /** All archivers complete these tasks, one kind after the other. */
  async complete(tasks: readonly (typeof TASKS)[number][] = TASKS): Promise<void> {
    for (const task of tasks) {
      for (const process of this.processes) this.begin(process, task);
      await this.interleaver.run();
    }
  }

  /** Each operation of this store waits for its turn, and the oracle hears of each new file. */
  storeFor({ name, oracle, touched }: Archive, user: Pick<Process, "name" | "outage">): GatedDirectory {
    return oracle.store.behind(async (kind, file, operation) => {
      await this.#turn(user, kind);
      const result = operation();
      if (kind === "list" || kind === "read") return result;
      this.say(`${user.name} ${kind}s ${name}/${file}`);
      const parsed = parseFileName(file);
      if (parsed !== null && kind === "write") {
        const { id, isMixed } = oracle.stored(parsed);
        assert(!isMixed || this.mayMix.has(parsed.cluster), `Two timelines have met in ${id}.`);
      }
      if (file.endsWith(".alive") && oracle.isChosenByRestore) oracle.chosen = undefined;
      for (const line of oracle.lines.values()) if (file.includes(line.id)) touched.add(line);
      if (this.random.chance(0.3)) await this.#turn(user, "answer");
      return result;
    });
  }

  async #turn(user: Pick<Process, "outage">, kind: string): Promise<void> {
    await this.interleaver.wait();
    if (user.outage && OUTAGES[user.outage].test(kind)) throw new SynodError("SYNOD_ERR_UNREACHABLE", user.outage);
  }

  #membersFor(own: Omit<Process, "archiver">): ArchiveOptions["members"] {
    const { oracle, touched } = own.archive;
    const call = async <T>(answer: (cluster: ModelCluster) => T | Promise<T>): Promise<T> => {
      await this.#turn(own, "call");
      const id = own.site.cluster.record.cluster;
      oracle.retentions.set(id, Math.min(own.retentionMs, oracle.retentions.get(id) ?? Infinity));
      const result = await answer(own.site.cluster);
      if (this.random.chance(0.3)) await this.#turn(own, "answer");
      return result;
    };
    return {
      read(after) {
        const end = after?.end ?? null;
        return call(({ service }) => service.readLog(end));
      },
      async *backup() {
        yield await call((cluster) => cluster.backup());
      },
      report: (id, report) =>
        call(async (cluster) => {
          if (id !== cluster.record.cluster) throw new SynodError("SYNOD_ERR_OTHER_CLUSTER");
          const answer = await cluster.service.report(report);
          if (!report.archived?.revision) return answer;
          const { timelineNumber, slot } = report.archived;
          const line = idOf({ cluster: id, timelineNumber });
          if (!oracle.reported(cluster, line, slot)) return answer;
          this.say(`${own.name} reports slot ${slot} of ${line}`);
          touched.add(oracle.lines.get(line) as Line);
          return answer;
        }),
    };
  }
}
