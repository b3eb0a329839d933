import type { ByteReader } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { atLimit } from "../../base/limit-reached.ts";
import { LIMITS } from "../../base/limits.ts";
import { type Fork, readFork, writeFork } from "./commands.ts";
import type { EngineResult } from "./results.ts";
import type { FrozenTable, StateTable } from "./state-table.ts";

const RECORD_KIND = 240;

/** The raised fork alarms: one for each member whose log has forked from the cluster's. */
export class ForkTable implements StateTable {
  readonly recordKind = RECORD_KIND;
  /** The alarms, oldest first. Each change makes a new list, so snapshots can share it. */
  raised: readonly Fork[] = [];

  get size(): number {
    return this.raised.length;
  }

  /** Raises or clears a member's fork alarm. Returns null if the table is full. */
  set(fork: Fork, raised: boolean): EngineResult | null {
    const others = this.raised.filter(({ id }) => id !== fork.id);
    const wasRaised = others.length < this.size;
    if (raised === wasRaised) return { type: "forkAlarmSet", changed: false };
    if (others.length >= LIMITS.alarms.value) return atLimit("alarms", null);
    this.raised = raised ? [...others, fork] : others;
    return { type: "forkAlarmSet", changed: true };
  }

  clear(): void {
    this.raised = [];
  }

  freeze(): FrozenTable {
    const { raised } = this;
    return {
      size: raised.length,
      *writeRecords(writer) {
        for (const fork of raised) yield void writer.bytes(writeFork(new ByteWriter().u8(RECORD_KIND), fork).view());
      },
    };
  }

  readRecord(reader: ByteReader): void {
    this.set(readFork(reader), true);
  }
}
