// The oracle knows what clusters did, what archivers stored and reported, and what people saw.
// It reads neither origins nor choices from the archive.
import assert from "node:assert/strict";
import { readArchive } from "../../../src/backup/archive/backup-location.ts";
import { readCatalog } from "../../../src/backup/archive/catalog.ts";
import type { Point } from "../../../src/backup/archive/choose-point.ts";
import { idOf, isBackup, type ArchiveFile } from "../../../src/backup/archive/archive-file.ts";
import type { ReadBackup } from "../../../src/backup/files/backup-reader.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { SeededRandom } from "../../../src/simulation/scenario/seeded-random.ts";
import { type ModelCluster, keysOf, type Moment, pastOf, type Truth } from "./cluster.ts";
import type { GatedDirectory } from "./directory.ts";

/** One timeline of the archive. */
export interface Line {
  readonly id: string;
  /** The last state that was stored. */
  end: Moment;
  /** The states that were reported as archived, from the oldest on. */
  promised: Moment[];
  readonly backups: ArchiveFile[];
  readonly corrupt: ArchiveFile[];
  /** The ends that a person saw when choosing this timeline. */
  readonly shown: Moment[];
  /** The clusters that a person has put in its place. */
  readonly replacedBy: Set<string>;
  /** Two copies of a cluster have stored different entries in it. */
  isMixed: boolean;
}

/** A refusal becomes its message. */
export function orRefusal<T>(work: Promise<T>): Promise<T | string> {
  return work.catch((error: unknown) => {
    if (error instanceof SynodError) return error.message;
    throw error;
  });
}

export class Oracle {
  readonly lines = new Map<string, Line>();
  /** The shortest retention that each cluster has had here. */
  readonly retentions = new Map<string, number>();
  readonly store: GatedDirectory;
  readonly #truth: Truth;
  readonly #random: SeededRandom;
  /** The timeline that a person chose last. That ends when another one appears or changes a key. */
  chosen: string | undefined;
  /** Whether a restore made that choice. It then also ends when an older cluster shows that it still serves. */
  isChosenByRestore = false;

  constructor(store: GatedDirectory, truth: Truth, random: SeededRandom) {
    this.store = store;
    this.#truth = truth;
    this.#random = random;
  }

  get ends(): Moment[] {
    return [...this.lines.values()].map(({ end }) => end);
  }

  stored(file: ArchiveFile): Line {
    const [id, end] = [idOf(file), this.#truth.find(file)];
    if (id !== this.chosen && end.revision > (this.lines.get(id)?.end.revision ?? 0)) this.chosen = undefined;
    const empty = { promised: [], backups: [], corrupt: [], shown: [], replacedBy: new Set<string>(), isMixed: false };
    const line: Line = this.lines.get(id) ?? { id, end, ...empty };
    this.lines.set(id, line);
    line.isMixed ||= !pastOf(end).includes(line.end) && !pastOf(line.end).includes(end);
    if (end.slot > line.end.slot) line.end = end;
    if (isBackup(file)) line.backups.push(file);
    return line;
  }

  /**
   * A report promises every state since the last report, unless the members have dropped that log. Returns whether it
   * is news.
   */
  reported(cluster: ModelCluster, id: string, slot: number): boolean {
    const line = this.lines.get(id);
    assert(line && line.end.slot >= slot, `Slot ${slot} of ${id} is reported, but was never stored.`);
    const last = line.promised.at(-1)?.slot ?? -1;
    // A late report may reach old volumes, which do not know what log the members had dropped.
    const isOwn = pastOf(line.end).some((at) => at.slot === slot && pastOf(cluster.now).includes(at));
    const from = isOwn && cluster.applier.positions.loadedSlot <= last ? last + 1 : Math.max(last + 1, slot);
    const added = pastOf(line.end).filter(
      (at) => at.cluster === line.end.cluster && from <= at.slot && at.slot <= slot,
    );
    line.promised.push(...added.reverse());
    return added.length > 0;
  }

  retentionOf({ end, replacedBy }: Line): number {
    return Math.min(...[end.cluster, ...replacedBy].map((cluster) => this.retentions.get(cluster) ?? Infinity));
  }

  /** The promised states within the retention that need no corrupt file. */
  owed(line: Line): Moment[] {
    const oldestMs = this.#truth.nowMs - this.retentionOf(line);
    const lastExpired = pastOf(line.end).find(({ trueMs }) => trueMs <= oldestMs);
    return line.promised.filter((at) => at.trueMs >= (lastExpired?.trueMs ?? 0) && isWhole(line, at));
  }

  /** Restores a point. It may refuse, but a state must be one that the cluster had. */
  async restore(point: Point, store = this.store): Promise<(ReadBackup & { moment: Moment }) | string> {
    const backup = await orRefusal(readArchive(store, point));
    if (typeof backup === "string") return backup;
    const moment = this.#truth.find(backup.facts);
    assert.equal(keysOf(backup.state), moment.keys);
    assert.equal(backup.state.revision, point.revision ?? moment.revision);
    return { ...backup, moment };
  }

  /** Restores each owed revision that a listing does not show, and `samples` others by revision and by time. */
  async checkPoints(line: Line, samples: number): Promise<void> {
    const catalog = await readCatalog(this.store);
    const owed = this.owed(line);
    const { ranges = [] } = catalog.timelines.find((each) => idOf(each) === line.id) ?? {};
    for (const moment of owed)
      if (
        !ranges.some(({ start, end }) => start && start.revision <= moment.revision && moment.revision <= end.revision)
      )
        await this.checkRevision(line, moment);
    for (let done = 0; done < Math.min(samples, owed.length); done++) {
      await this.checkRevision(line, this.#random.pick(owed));
      const near = this.#random.pick(this.#random.chance(0.7) ? owed : pastOf(line.end));
      await this.checkTime(line, near.timestampMs + this.#random.pick([-1, 0, 1, 500]));
    }
  }

  async checkRevision(line: Line, moment: Moment, store = this.store): Promise<void> {
    const { revision, keys } = moment;
    const found = await this.restore({ cluster: line.id, revision }, store);
    if (!this.owed(line).includes(moment)) return;
    assert.equal(
      typeof found === "string" ? found : found.moment.keys,
      keys,
      `Revision ${revision} of ${line.id} is lost. ${typeof found === "string" ? found : ""}`,
    );
  }

  async checkTime(line: Line, timeMs: number, store = this.store): Promise<void> {
    const before = this.owed(line);
    const found = await this.restore({ cluster: line.id, timeMs }, store);
    const owed = this.owed(line).filter((at) => before.includes(at));
    const endsAfter = ({ parent, timestampMs }: Moment): boolean =>
      !!parent && parent.timestampMs <= timeMs && timeMs < timestampMs;
    if (typeof found === "string") {
      const isCovered = owed.some(
        (at) => at.timestampMs === timeMs || (endsAfter(at) && owed.includes(at.parent as Moment)),
      );
      const wasRight = pastOf(line.end).every((at) => at.cluster !== line.end.cluster || at.timestampMs === at.trueMs);
      return assert(!isCovered || !wasRight, `The time ${timeMs} of ${line.id} is lost. ${found}`);
    }
    const { cluster, revision, timestampMs, keys } = found.moment;
    const own = this.#truth.moments.filter((at) => at.cluster === cluster);
    const isExact = timestampMs === timeMs || own.some((at) => endsAfter(at) && at.parent?.keys === keys);
    const lacksWrite = owed.some((at) => at.cluster === cluster && at.revision > revision && at.timestampMs <= timeMs);
    assert(line.isMixed || (isExact && !lacksWrite), `The time ${timeMs} of ${line.id} is not revision ${revision}.`);
  }

  /** The end of a timeline stays, also while archivers merge and prune under the restore. */
  async checkEnd(line: Line, store = this.store): Promise<void> {
    const least = line.promised.at(-1);
    const found = await this.restore({ cluster: line.id }, store);
    if (least === undefined || line.isMixed) return;
    if (typeof found !== "string") assert(found.moment.slot >= least.slot, `The restore of ${line.id} ends early.`);
    else assert(!isWhole(line, least) || !isWhole(line, line.end), `The end of ${line.id} is lost. ${found}`);
  }

  /** A restore without options follows a person's choice, and leaves out no change that nobody has seen. */
  async checkDefault(): Promise<void> {
    const found = await this.restore({});
    const chosen = this.lines.get(this.chosen ?? "");
    if (chosen && isWhole(chosen, chosen.end)) {
      const got = typeof found === "string" ? found : found.moment.keys;
      assert(got === chosen.end.keys, `A person chose ${chosen.id}, but a restore gives: ${got}`);
    }
    if (typeof found === "string") return;
    const seen = new Set(pastOf(found.moment));
    const byChange = Map.groupBy(this.lines.values(), ({ end }) => lastChange(end));
    for (const moment of seen) {
      const lines = byChange.get(moment) ?? [];
      const shown = moment.commands.length === 0 ? this.#seenAtBeginning(moment) : [];
      for (const end of [...shown, ...lines.flatMap((line) => line.shown)]) for (const at of pastOf(end)) seen.add(at);
    }
    for (const { id, end, isMixed } of this.lines.values())
      assert(
        isMixed || end.revision === 1 || seen.has(lastChange(end)),
        `A restore gives ${found.timeline}, and leaves out revision ${end.revision} of ${id}, which nobody has seen.`,
      );
  }

  /**
   * Exemption: an origin has no timeline number for its ancestor. So a copy that passed the only timeline unseen
   * succeeds it.
   */
  #seenAtBeginning({ cluster, parent }: Moment): Moment[] {
    const timelines = this.ends.filter((end) => end.cluster === parent?.cluster);
    const passed = timelines.filter(({ revision }) => timelines.length === 1 && revision <= (parent?.revision ?? 0));
    return [...(this.#truth.shown.get(cluster) ?? []), ...passed];
  }
}

function lastChange(end: Moment): Moment {
  return end.parent?.revision === end.revision ? lastChange(end.parent) : end;
}

/** Corruption costs the states from its file to the next intact full backup. */
function isWhole({ isMixed, corrupt, backups }: Line, { slot }: Moment): boolean {
  const intact = backups.filter((backup) => backup.slot <= slot && !corrupt.some(({ name }) => name === backup.name));
  const isSpared = (file: ArchiveFile): boolean =>
    slot < (isBackup(file) ? file.slot : file.afterSlot + 1) || intact.some((backup) => backup.slot >= file.slot);
  return !isMixed && corrupt.every(isSpared);
}
