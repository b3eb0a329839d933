import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { mixInteger } from "../../src/base/codec/digest.ts";
import type { ErrorCode } from "../../src/base/errors/table.ts";
import type { Refusal, StateMachine } from "../../src/engine/state-machine.ts";
import { readSessionToken, type SessionToken, writeSessionToken } from "../../src/engine/state/commands.ts";
import { ReplicatedState } from "../../src/engine/state/replicated-state.ts";
import type { FrozenTable, StateTable } from "../../src/engine/state/state-table.ts";

const ADD = 1;
const BODY_START = 25;
const [TOTAL, REFUSED] = [1, 2];

type CounterResult = { readonly type: "total"; readonly total: number; readonly timeMs: number } | Refusal;

export function add(token: SessionToken, amount: number): Uint8Array {
  return writeSessionToken(new ByteWriter().u8(ADD), token).u32(amount).finish();
}

/** The smallest machine. The state version multiplies each amount, so that results show it. */
export class Counter extends ReplicatedState<CounterResult> {
  total = 0;
  /** No result shows it. Only the checksum does. */
  hidden = 0;

  protected override execute(command: Uint8Array): CounterResult {
    const reader = new ByteReader(command.subarray(1));
    const [token, amount] = [readSessionToken(reader), reader.u32()];
    return this.earlierResult(token, this.digest(command, BODY_START)) ?? this.remember(this.#add(amount));
  }

  #add(amount: number): CounterResult {
    this.total += amount * this.version;
    this.mixIntoChecksum(this.hidden);
    return { type: "total", total: this.total, timeMs: this.logTimeMs };
  }

  protected override get ownTables(): StateTable[] {
    const recordKind = 2;
    const freeze = (): FrozenTable => {
      const record = new ByteWriter().u8(recordKind).u53(this.total).finish();
      return {
        size: 1,
        *writeRecords(writer) {
          yield void writer.bytes(record);
        },
      };
    };
    return [{ recordKind, size: 1, freeze, readRecord: (reader) => (this.total = reader.u53()) }];
  }
}

export function counterMachine(newest = 1): StateMachine<Counter, CounterResult> {
  return {
    name: "counter",
    versions: { first: 1, newest },
    create: () => new Counter(counterMachine(newest)),
    commands: { grows: () => false, isSafeToRetry: () => true, needsLogTime: () => true },
    results: {
      refusal: (code) => ({ type: "refused", code }),
      write: (writer, result) =>
        result.type === "total"
          ? writer.u8(TOTAL).u53(result.total).u53(result.timeMs)
          : writer.u8(REFUSED).text(result.code),
      read: (reader, code) =>
        code === TOTAL
          ? { type: "total", total: reader.u53(), timeMs: reader.u53() }
          : { type: "refused", code: reader.text() as ErrorCode },
      mix: (checksum, result) => mixInteger(checksum, result.type === "total" ? result.total : 0),
    },
  };
}
