import protobuf, { type Field, type Reader, type Type } from "protobufjs";

/** Converting this many bytes of protobuf takes about a millisecond. */
export const PIECE_BYTES = 32 * 1024;

/** A message whose JSON object is open. */
interface Level {
  readonly type: Type;
  /** The offset at which this protobuf message ends, in bytes from the start of the outermost message. */
  readonly end: number;
  /** The field that was written last. If it is a repeated field, its closing `]` has not been written yet. */
  last: Field | null;
}

/** A response as etcd's gateway writes it: 64-bit integers as strings, bytes as base64, and no zero values. */
export function toJson(type: Type, bytes: Uint8Array): string {
  return JSON.stringify(toObject(type, bytes));
}

/**
 * Like `toJson`, for a message that arrives in parts. A part ends after a field, or after the length of a nested
 * message. The items of a list must follow each other, and other fields must appear only once.
 */
export class JsonPieces {
  readonly #levels: Level[];
  #offset = 0;

  /** `length` is the size of the whole protobuf message in bytes, and must not be 0. */
  constructor(type: Type, length: number) {
    this.#levels = [{ type, end: length, last: null }];
  }

  /** The text for the next part, in pieces that each take little time (rule 26, bounded work). */
  *convert(part: Uint8Array): Generator<string, void, undefined> {
    const reader = protobuf.Reader.create(part);
    if (this.#offset === 0 && part.length > 0) yield "{";
    while (reader.pos < reader.len) {
      let text = this.#next(reader, this.#levels.at(-1) as Level);
      while (this.#levels.at(-1)?.end === this.#offset + reader.pos)
        text += this.#levels.pop()?.last?.repeated === true ? "]}" : "}";
      yield text;
    }
    this.#offset += part.length;
  }

  /** Opens a large nested message, or converts consecutive values of one field. */
  #next(reader: Reader, level: Level): string {
    const start = reader.pos;
    const tag = reader.uint32();
    const field = level.type.fieldsById[tag >>> 3] as Field;
    if (field.resolvedType instanceof protobuf.Type) {
      const length = reader.uint32();
      if (length > PIECE_BYTES || reader.pos + length > reader.len) {
        this.#levels.push({ type: field.resolvedType, end: this.#offset + reader.pos + length, last: null });
        return `${beginValue(level, field)}{`;
      }
      reader.skip(length);
    } else reader.skipType(tag & 7);
    skipValues(reader, tag, Math.min(start + PIECE_BYTES, reader.len, level.end - this.#offset));
    const value = toObject(level.type, reader.buf.subarray(start, reader.pos))[field.name];
    if (value === undefined) return "";
    const json = JSON.stringify(value);
    return beginValue(level, field) + (field.repeated ? json.slice(1, -1) : json);
  }
}

/**
 * Advances `reader` over further items of the repeated field `tag`, as long as they end by the offset `limit`. It
 * assumes length-delimited items, as all lists in responses have.
 */
function skipValues(reader: Reader, tag: number, limit: number): void {
  let end = reader.pos;
  while (end < limit && reader.uint32() === tag) {
    const length = reader.uint32();
    if (reader.pos + length > limit) break;
    end = reader.skip(length).pos;
  }
  reader.pos = end;
}

/** The text between the previous value and the next one. */
function beginValue(level: Level, field: Field): string {
  const { last } = level;
  level.last = field;
  if (last === field) return ",";
  const name = `"${field.name}":${field.repeated ? "[" : ""}`;
  return last === null ? name : `${last.repeated ? "]" : ""},${name}`;
}

function toObject(type: Type, bytes: Uint8Array): Record<string, unknown> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return type.toObject(type.decode(buffer), { longs: String, enums: String, bytes: String });
}
