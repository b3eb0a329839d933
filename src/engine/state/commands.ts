// The engine's own commands. They work with every machine.
import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { type CommandRules, FIRST_ENGINE_CODE } from "../state-machine.ts";

/** A member whose log has forked. Its data directory may hold the last copy of acknowledged writes. */
export interface Fork {
  readonly id: string;
  readonly name: string;
}

export type EngineCommand =
  | { readonly type: "openSession" }
  | { readonly type: "closeSession"; readonly session: number }
  /**
   * Moves log time to `timeMs`, unless it is already later. `ballot` identifies the leader that read its clock, in 23
   * bytes that sort like the ballots.
   */
  | { readonly type: "advanceTime"; readonly timeMs: number; readonly ballot: Uint8Array }
  /** Raises the state version. Does nothing if the state has this version or a later one. */
  | { readonly type: "upgradeStateVersion"; readonly version: number }
  /** Raises or clears a fork alarm. The alarm blocks no requests, because the side that raised it has a quorum. */
  | { readonly type: "setForkAlarm"; readonly fork: Fork; readonly raised: boolean }
  /** The first command of every entry: the wall clock of the leader that proposed it. See `loggedAtMs`. */
  | { readonly type: "timestamp"; readonly wallMs: number };

/** Keep the rows in the order of their codes, because `ROWS` is indexed by code. */
export const ENGINE_COMMANDS = {
  openSession: { code: 240, growsState: true, repeatable: "never", sender: "client" },
  closeSession: { code: 241, growsState: false, repeatable: "never", sender: "client" },
  advanceTime: { code: 242, growsState: false, repeatable: "never", sender: "leader" },
  upgradeStateVersion: { code: 243, growsState: false, repeatable: "always", sender: "leader" },
  setForkAlarm: { code: 244, growsState: false, repeatable: "never", sender: "member" },
  timestamp: { code: 245, growsState: false, repeatable: "never", sender: "leader" },
} as const;

const ROWS = Object.values(ENGINE_COMMANDS);
const BALLOT_BYTES = 23;
/** The latest valid timestamp: the start of the year 9999, so that every date has a year of four digits. */
const MAX_TIMESTAMP_MS = 253_370_764_800_000;

export function isEngineCode(code = 0): code is (typeof ROWS)[number]["code"] {
  return code >= FIRST_ENGINE_CODE && code < FIRST_ENGINE_CODE + ROWS.length;
}

export function encodeEngineCommand(command: EngineCommand): Uint8Array {
  return writeEngineCommand(new ByteWriter(64), command).finish();
}

export function writeEngineCommand(writer: ByteWriter, command: EngineCommand): ByteWriter {
  writer.u8(ENGINE_COMMANDS[command.type].code);
  switch (command.type) {
    case "openSession":
      return writer;
    case "closeSession":
      return writer.u53(command.session);
    case "advanceTime":
      return writer.u53(command.timeMs).raw(command.ballot);
    case "upgradeStateVersion":
      return writer.u53(command.version);
    case "setForkAlarm":
      return writeFork(writer, command.fork).u8(command.raised ? 1 : 0);
    case "timestamp":
      return writer.u53(command.wallMs);
  }
}

/** Keeps no view of `bytes`. Throws `DecodeError`. */
export function decodeEngineCommand(bytes: Uint8Array): EngineCommand {
  const reader = new ByteReader(bytes);
  const command = readFields(reader, reader.u8());
  reader.end();
  return command;
}

function readFields(reader: ByteReader, code: number): EngineCommand {
  switch (code) {
    case ENGINE_COMMANDS.openSession.code:
      return { type: "openSession" };
    case ENGINE_COMMANDS.closeSession.code:
      return { type: "closeSession", session: reader.u53() };
    case ENGINE_COMMANDS.advanceTime.code:
      return { type: "advanceTime", timeMs: reader.u53(), ballot: new Uint8Array(reader.raw(BALLOT_BYTES)) };
    case ENGINE_COMMANDS.upgradeStateVersion.code:
      return { type: "upgradeStateVersion", version: reader.u53() };
    case ENGINE_COMMANDS.setForkAlarm.code:
      return { type: "setForkAlarm", fork: readFork(reader), raised: reader.boolean() };
    case ENGINE_COMMANDS.timestamp.code:
      return { type: "timestamp", wallMs: toTimestampMs(reader.u53()) };
    default:
      throw new DecodeError(`unknown command code ${code}`);
  }
}

/** Clamps a wall clock reading to the valid range, so that a badly set clock cannot stop writes. */
export function toTimestampMs(wallMs: number): number {
  return wallMs > 0 ? Math.min(Math.floor(wallMs), MAX_TIMESTAMP_MS) : 0;
}

export function timestampCommand(wallMs: number): Uint8Array {
  return encodeEngineCommand({ type: "timestamp", wallMs: toTimestampMs(wallMs) });
}

/** The timestamp of the entry with these commands, or null if it has none. Throws `DecodeError` for a malformed one. */
export function loggedAtOf([first]: readonly Uint8Array[]): number | null {
  const command = first?.[0] === ENGINE_COMMANDS.timestamp.code ? decodeEngineCommand(first) : null;
  return command?.type === "timestamp" ? command.wallMs : null;
}

export function writeFork(writer: ByteWriter, { id, name }: Fork): ByteWriter {
  return writer.text(id).text(name);
}

export function readFork(reader: ByteReader): Fork {
  return { id: reader.text(), name: reader.text() };
}

/** Extends a machine's rules to the engine's commands, and fills in the defaults. */
export function withEngineCommands(own: CommandRules): Required<CommandRules> {
  const { senderBytes = () => 0 } = own;
  const rule =
    <T>(ofOwn: (command: Uint8Array) => T, ofEngine: (row: (typeof ROWS)[number]) => T) =>
    (command: Uint8Array): T => {
      const code = command[senderBytes(command)];
      const row = isEngineCode(code) ? ROWS[code - FIRST_ENGINE_CODE] : undefined;
      return row === undefined ? ofOwn(command) : ofEngine(row);
    };
  const never = (): boolean => false;
  const anyVersion = (): number => 0;
  return {
    grows: rule(own.grows, ({ growsState }) => growsState),
    isSafeToRetry: rule(own.isSafeToRetry, ({ repeatable }) => repeatable === "always"),
    needsLogTime: rule(own.needsLogTime ?? never, never),
    versionOf: rule(own.versionOf ?? anyVersion, anyVersion),
    downgrade: own.downgrade ?? ((command) => command),
    isUrgent: rule(own.isUrgent ?? never, never),
    isLeaderOnly: rule(own.isLeaderOnly ?? never, ({ sender }) => sender === "leader"),
    senderBytes,
    join: own.join ?? ((writes) => ({ writes, commands: writes.map(({ command }) => command) })),
  };
}

/**
 * Identifies a command within a session. `sequence` starts at 1. The client no longer needs the results up to
 * `acknowledged`, which must be below `sequence`.
 */
export interface SessionToken {
  readonly session: number;
  readonly sequence: number;
  readonly acknowledged: number;
}

export function writeSessionToken(writer: ByteWriter, { session, sequence, acknowledged }: SessionToken): ByteWriter {
  return writer.u53(session).u53(sequence).u53(acknowledged);
}

/** Throws `DecodeError`. */
export function readSessionToken(reader: ByteReader): SessionToken {
  return { session: reader.u53(), sequence: reader.u53(), acknowledged: reader.u53() };
}
