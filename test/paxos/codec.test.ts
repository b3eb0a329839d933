import * as fc from "fast-check";
import { expect, it } from "vitest";
import { ByteReader, DecodeError } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { readMessage, writeMessage } from "../../src/paxos/message-codec.ts";
import { checkValue, decodeControlValue, decodeValue, encodeValue } from "../../src/paxos/value.ts";
import { anyMessage, anyValue } from "./arbitraries.ts";

const MESSAGE_TYPES = 17;
const VALUE_KINDS = 4;

function decodesOrRefuses(decode: () => unknown): void {
  try {
    decode();
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
  }
}

it("decodes every message that it encoded", async () => {
  await fc.assert(
    fc.property(anyMessage, (message) => {
      const bytes = writeMessage(new ByteWriter(), message).finish();
      expect(readMessage(new ByteReader(bytes))).toEqual(message);
    }),
    { numRuns: 1_000 },
  );
});

it("decodes any bytes as a message, or throws a DecodeError", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: MESSAGE_TYPES }), fc.uint8Array({ maxLength: 200 }), (first, rest) => {
      decodesOrRefuses(() => readMessage(new ByteReader(Uint8Array.of(first, ...rest))));
    }),
    { numRuns: 2_000 },
  );
});

it("rejects a message that is too short or too long", async () => {
  await fc.assert(
    fc.property(anyMessage, fc.nat(), (message, at) => {
      const bytes = writeMessage(new ByteWriter(), message).finish();
      expect(() => readMessage(new ByteReader(bytes.subarray(0, at % bytes.length)))).toThrow(DecodeError);
      expect(() => readMessage(new ByteReader(Uint8Array.of(...bytes, 0)))).toThrow(DecodeError);
    }),
  );
});

it("decodes a message with a flipped byte as another message, or throws a DecodeError", async () => {
  await fc.assert(
    fc.property(anyMessage, fc.nat(), fc.integer({ min: 1, max: 255 }), (message, at, flip) => {
      const bytes = writeMessage(new ByteWriter(), message).finish();
      bytes[at % bytes.length] = (bytes[at % bytes.length] as number) ^ flip;
      decodesOrRefuses(() => readMessage(new ByteReader(bytes)));
    }),
    { numRuns: 1_000 },
  );
});

it("does not allocate memory for a count that exceeds the bytes present", () => {
  const accept = new ByteWriter().u8(6).u53(1).raw(new Uint8Array(16)).u53(1).u53(0).u32(0xffffffff).finish();
  expect(() => readMessage(new ByteReader(accept))).toThrow(/count/);
});

it("decodes every value that it encoded", async () => {
  await fc.assert(
    fc.property(anyValue, (value) => {
      expect(decodeValue(encodeValue(value))).toEqual(value);
      expect(decodeControlValue(encodeValue(value))).toEqual(value.kind === "commands" ? null : value);
    }),
  );
});

it("decodes any bytes as a value, or throws a DecodeError", async () => {
  await fc.assert(
    fc.property(fc.nat({ max: VALUE_KINDS }), fc.uint8Array({ maxLength: 200 }), (kind, rest) => {
      decodesOrRefuses(() => decodeValue(Uint8Array.of(kind, ...rest)));
    }),
    { numRuns: 2_000 },
  );
  expect(() => decodeValue(new Uint8Array())).toThrow(DecodeError);
});

it("refuses the same bytes when it only checks a value as when it decodes it", async () => {
  const refuses = (check: () => unknown): boolean => {
    try {
      check();
      return false;
    } catch (error) {
      expect(error).toBeInstanceOf(DecodeError);
      return true;
    }
  };
  await fc.assert(
    fc.property(anyValue, fc.nat(), fc.integer({ min: 0, max: 255 }), fc.boolean(), (value, at, flip, cut) => {
      const bytes = encodeValue(value).slice();
      bytes[at % bytes.length] = (bytes[at % bytes.length] as number) ^ flip;
      const corrupt = cut ? bytes.subarray(0, at % bytes.length) : bytes;
      expect(refuses(() => checkValue(corrupt))).toBe(refuses(() => decodeValue(corrupt)));
    }),
    { numRuns: 2_000 },
  );
});
