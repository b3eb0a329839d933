// The binary encoding of plain data. Values that behave alike get the same bytes, on any version of Node.
// `v8.serialize` does not promise that. The order of keys is kept, because `apply` can see it.
import { ByteReader, DecodeError } from "../../base/codec/byte-reader.ts";
import { ByteWriter } from "../../base/codec/byte-writer.ts";
import { LIMITS } from "../../base/limits.ts";
import {
  ACCESS,
  badData,
  type Container,
  CONTAINERS,
  type Contents,
  copy,
  isContainer,
  kindOf,
  ownWeight,
} from "./plain-data.ts";

/** The type byte of an encoded value. 0 to 4 are the `CONTAINERS`, and those from 12 on are the `CONSTANTS`. */
const TAG = { u32: 5, number: 6, text: 7, illFormedText: 8, bigint: 9, bytes: 10, date: 11, constants: 12 };
/** Only append: a constant's index is part of its type byte. */
const CONSTANTS: readonly unknown[] = [undefined, null, false, true, NaN];
const float = new DataView(new ArrayBuffer(8));

function writeLeaf(writer: ByteWriter, value: unknown): ByteWriter {
  if (typeof value === "string")
    return value.isWellFormed()
      ? writer.u8(TAG.text).text(value)
      : writer.u8(TAG.illFormedText).text(JSON.stringify(value));
  if (typeof value === "number" && !Number.isNaN(value)) {
    if (Object.is(value >>> 0, value)) return writer.u8(TAG.u32).u32(value);
    float.setFloat64(0, value);
    return writer.u8(TAG.number).u32(float.getUint32(0)).u32(float.getUint32(4));
  }
  if (typeof value === "bigint") return writer.u8(TAG.bigint).text(String(value));
  if (value instanceof Uint8Array) return writer.u8(TAG.bytes).bytes(value);
  if (typeof value === "object" && value !== null) return writeLeaf(writer.u8(TAG.date), Number(value));
  return writer.u8(TAG.constants + CONSTANTS.findIndex((each) => Object.is(each, value)));
}

function readLeaf(reader: ByteReader, tag = reader.u8()): unknown {
  if (tag === TAG.u32) return reader.u32();
  if (tag === TAG.text) return reader.text();
  if (tag === TAG.illFormedText) return JSON.parse(reader.text());
  if (tag === TAG.bigint) return BigInt(reader.text());
  if (tag === TAG.bytes) return reader.bytes().slice();
  if (tag === TAG.date) return new Date(readLeaf(reader) as number);
  if (tag - TAG.constants in CONSTANTS) return CONSTANTS[tag - TAG.constants];
  if (tag !== TAG.number) throw new DecodeError(`not a tag of plain data: ${tag}`);
  float.setUint32(0, reader.u32());
  float.setUint32(4, reader.u32());
  return float.getFloat64(0);
}

/** Encodes the output of `copy` in steps. */
export class Encoder {
  readonly #open: (Contents & { at: number })[];
  readonly #before: ReadonlyMap<unknown, Contents> | undefined;

  /** The state may change between calls of `write`. `before` then has the original contents of changed containers. */
  constructor(value: unknown, before?: ReadonlyMap<unknown, Contents>) {
    this.#open = [{ keys: [], values: [value], at: 0 }];
    this.#before = before;
  }

  /** Writes whole entries, until the writer has more than `bytes`. Returns true at the end. */
  write(writer: ByteWriter, bytes: number): boolean {
    for (let top; (top = this.#open.at(-1)) !== undefined;) {
      if (writer.length > bytes) return false;
      const at = top.at++;
      if (at < top.keys.length) writeLeaf(writer, top.keys[at]);
      if (at < top.values.length) this.#writeValue(writer, top.values[at]);
      else if (at >= top.keys.length) this.#open.pop();
    }
    return true;
  }

  #writeValue(writer: ByteWriter, value: unknown): void {
    const kind = kindOf(value);
    if (!isContainer(kind)) return void writeLeaf(writer, value);
    const { keys, values } = this.#before?.get(value) ?? ACCESS[kind].contents(value);
    writer.u8(CONTAINERS.indexOf(kind)).u32(Math.max(keys.length, values.length));
    this.#open.push({ keys, values, at: 0 });
  }
}

/** Decodes a series of values from the pieces that `Encoder` wrote for them. */
export class Decoder {
  readonly values: unknown[] = [];
  /** The estimated memory size of `values` in bytes, as `weigh` would compute it. */
  weight = 0;
  readonly #open = [{ kind: "array" as Container, node: this.values as unknown, at: 0, size: Infinity }];

  read(reader: ByteReader): this {
    for (let top; reader.remaining > 0 && (top = this.#open.at(-1)) !== undefined;) {
      const at = top.at++;
      if (top.at === top.size) this.#open.pop();
      const key = top.kind === "array" ? at : this.#readValue(reader);
      ACCESS[top.kind].set(top.node, key, top.kind === "set" ? undefined : this.#readValue(reader));
    }
    return this;
  }

  #readValue(reader: ByteReader): unknown {
    const tag = reader.u8();
    const kind = CONTAINERS[tag];
    const node = kind === undefined ? readLeaf(reader, tag) : ACCESS[kind].create();
    this.weight += ownWeight(node);
    if (kind === undefined) return node;
    const size = reader.u32();
    if (size > 0) this.#open.push({ kind, node, at: 0, size });
    return node;
  }
}

const scratch = new ByteWriter();

/** Encodes a command, a result or an initial state, after `writeHead`. Throws `SYNOD_ERR_BAD_DATA`. */
export function encode(value: unknown, name: string, writeHead?: (writer: ByteWriter) => unknown): Uint8Array {
  const encoder = new Encoder(copy(value, [name]));
  scratch.reset();
  writeHead?.(scratch);
  if (encoder.write(scratch, scratch.length + LIMITS.dataBytes.value)) return scratch.finish();
  throw badData([name], `takes more than ${LIMITS.dataBytes.value} bytes`);
}

/** Decodes the rest of `reader`. */
export function decode(reader: ByteReader): unknown {
  return new Decoder().read(reader).values[0];
}
