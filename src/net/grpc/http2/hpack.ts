import { ConnectionError, ErrorCode, NO_BYTES } from "./frames.ts";
import { type Field, field } from "./header-fields.ts";
import { decodeHuffman } from "./huffman.ts";

/** The limit for the headers of a request, both encoded and decoded. */
export const MAX_HEADER_BYTES = 32 * 1024;
const MAX_TABLE_BYTES = 4096;

/** RFC 7541, appendix A. */
const STATIC_TABLE: readonly Field[] = [
  field(":authority"),
  field(":method", "GET"),
  field(":method", "POST"),
  field(":path", "/"),
  field(":path", "/index.html"),
  field(":scheme", "http"),
  field(":scheme", "https"),
  ...["200", "204", "206", "304", "400", "404", "500"].map((status) => field(":status", status)),
  field("accept-charset"),
  field("accept-encoding", "gzip, deflate"),
  ...`accept-language accept-ranges accept access-control-allow-origin age allow authorization cache-control
    content-disposition content-encoding content-language content-length content-location content-range content-type
    cookie date etag expect expires from host if-match if-modified-since if-none-match if-range if-unmodified-since
    last-modified link location max-forwards proxy-authenticate proxy-authorization range referer refresh retry-after
    server set-cookie strict-transport-security transfer-encoding user-agent vary via www-authenticate`
    .split(/\s+/)
    .map((name) => field(name)),
];

const invalid = (message: string): ConnectionError => new ConnectionError(ErrorCode.compression, message);

export const headersTooLarge = (): ConnectionError =>
  new ConnectionError(ErrorCode.enhanceYourCalm, `The headers are larger than ${MAX_HEADER_BYTES} bytes.`);

/** Decodes the header blocks of one connection (RFC 7541). A repeated header costs one array lookup. */
export class HeaderDecoder {
  /** The dynamic table, oldest first. */
  readonly #table: Field[] = [];
  #tableBytes = 0;
  #tableLimit = MAX_TABLE_BYTES;
  #bytes = NO_BYTES;
  #at = 0;
  #end = 0;

  /** Throws a `ConnectionError` if the block is invalid or too large. */
  decode(bytes: Buffer, start: number, end: number): Field[] {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    const fields: Field[] = [];
    let size = 0;
    while (this.#at < end) {
      const first = bytes[this.#at] ?? 0;
      if ((first & 0xe0) === 0x20) {
        if (fields.length > 0) throw invalid("A table size update follows a header.");
        this.#resize(this.#integer(0x1f));
        continue;
      }
      const next = first >= 0x80 ? this.#lookUp(this.#integer(0x7f)) : this.#literal(first >= 0x40);
      size += next.size;
      if (size > MAX_HEADER_BYTES) throw headersTooLarge();
      fields.push(next);
    }
    this.#bytes = NO_BYTES;
    return fields;
  }

  #lookUp(index: number): Field {
    const age = index - STATIC_TABLE.length;
    const found = age > 0 ? this.#table[this.#table.length - age] : STATIC_TABLE[index - 1];
    if (found === undefined) throw invalid(`The header table has no entry ${index}.`);
    return found;
  }

  #literal(indexed: boolean): Field {
    const index = this.#integer(indexed ? 0x3f : 0x0f);
    const literal = field(index === 0 ? this.#string() : this.#lookUp(index).name, this.#string());
    if (indexed) {
      this.#table.push(literal);
      this.#tableBytes += literal.size;
      this.#resize(this.#tableLimit);
    }
    return literal;
  }

  #resize(limit: number): void {
    if (limit > MAX_TABLE_BYTES) throw invalid("The header table is too large.");
    this.#tableLimit = limit;
    while (this.#tableBytes > limit) this.#tableBytes -= this.#table.shift()?.size ?? 0;
  }

  #byte(): number {
    if (this.#at >= this.#end) throw invalid("A header block is truncated.");
    return this.#bytes[this.#at++] ?? 0;
  }

  #integer(mask: number): number {
    let value = this.#byte() & mask;
    if (value < mask) return value;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw invalid("A number in a header block is too large.");
  }

  #string(): string {
    const huffman = (this.#bytes[this.#at] ?? 0) >= 0x80;
    const length = this.#integer(0x7f);
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#end) throw invalid("A header block is truncated.");
    return huffman ? decodeHuffman(this.#bytes, start, this.#at) : this.#bytes.toString("latin1", start, this.#at);
  }
}

function encodeInteger(value: number, mask: number): number[] {
  if (value < mask) return [value];
  const bytes = [mask];
  let rest = value - mask;
  for (; rest >= 0x80; rest >>= 7) bytes.push((rest & 0x7f) | 0x80);
  return [...bytes, rest];
}

const encodeString = (text: string): number[] => [...encodeInteger(text.length, 0x7f), ...Buffer.from(text, "latin1")];

/** Encodes headers without the dynamic table, so the result is valid on every connection. */
export function encodeHeaders(headers: Readonly<Record<string, string>>): Buffer {
  const bytes = Object.entries(headers).flatMap(([name, value]) => {
    const index = STATIC_TABLE.findIndex((each) => each.name === name) + 1;
    if (index === 0) return [0, ...encodeString(name), ...encodeString(value)];
    if (STATIC_TABLE[index - 1]?.value === value) return [0x80 | index];
    return [...encodeInteger(index, 0x0f), ...encodeString(value)];
  });
  return Buffer.from(Uint8Array.from(bytes).buffer);
}
