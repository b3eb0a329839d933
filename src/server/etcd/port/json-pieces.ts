import protobuf, { type Field, type Type } from "protobufjs";

/** Converting this many bytes of protobuf takes about a millisecond. */
export const PIECE_BYTES = 32 * 1024;
const LENGTH_DELIMITED = 2;

/** Consecutive values of one field, with their tags. It is longer than a piece only if it has a single value. */
interface Run {
  readonly start: number;
  end: number;
}

/** A response as etcd's gateway writes it: 64-bit integers as strings, bytes as base64, and no zero values. */
export function toJson(type: Type, bytes: Uint8Array): string {
  return JSON.stringify(toObject(type, bytes));
}

/** The text of `toJson` in pieces that each take little time (rule 26, bounded work). Some are empty. */
export function* toJsonPieces(type: Type, bytes: Buffer): Generator<string, void, undefined> {
  const runs = yield* findRuns(type, bytes);
  let separator = "";
  yield "{";
  for (const field of type.fieldsArray.toSorted((a, b) => a.id - b.id)) {
    const values = (runs.get(field.id) ?? []).map(({ start, end }) => bytes.subarray(start, end));
    if (values.length === 0) continue;
    const name = `${separator}${JSON.stringify(field.name)}:`;
    if (field.repeated) {
      for (const [index, run] of values.entries()) {
        yield index === 0 ? `${name}[` : ",";
        yield* valuePieces(type, field, run);
      }
      yield "]";
    } else {
      const value = values.length === 1 ? (values[0] as Buffer) : Buffer.concat(values);
      if (value.length <= PIECE_BYTES && toObject(type, value)[field.name] === undefined) continue;
      yield name;
      yield* valuePieces(type, field, value);
    }
    separator = ",";
  }
  yield "}";
}

function* findRuns(type: Type, bytes: Buffer): Generator<string, Map<number, Run[]>, undefined> {
  const runs = new Map(type.fieldsArray.map(({ id }): [number, Run[]] => [id, []]));
  const reader = protobuf.Reader.create(bytes);
  while (reader.pos < reader.len) {
    const start = reader.pos;
    const tag = reader.uint32();
    reader.skipType(tag & 7);
    const ofField = runs.get(tag >>> 3) ?? [];
    const last = ofField.at(-1);
    if (last?.end === start && reader.pos - last.start <= PIECE_BYTES) last.end = reader.pos;
    else if (ofField.push({ start, end: reader.pos }) > 1) yield "";
  }
  return runs;
}

/** The values of one run, separated by commas. */
function* valuePieces(type: Type, field: Field, run: Buffer): Generator<string, void, undefined> {
  const reader = protobuf.Reader.create(run);
  if (run.length > PIECE_BYTES && (reader.uint32() & 7) === LENGTH_DELIMITED) {
    const content = reader.bytes() as Buffer;
    if (field.resolvedType instanceof protobuf.Type) return yield* toJsonPieces(field.resolvedType, content);
    if (field.type === "bytes") return yield `"${content.toString("base64")}"`;
  }
  const json = JSON.stringify(toObject(type, run)[field.name]);
  yield field.repeated ? json.slice(1, -1) : json;
}

function toObject(type: Type, bytes: Uint8Array): Record<string, unknown> {
  return type.toObject(type.decode(bytes), { longs: String, enums: String, bytes: String });
}
