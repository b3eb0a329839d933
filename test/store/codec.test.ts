import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DecodeError, readWhole } from "../../src/base/codec/byte-reader.ts";
import { decodeCommand, encodeCommand, validateCommand, type RetryToken } from "../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../src/store/key.ts";
import { encodeResult, readResult } from "../../src/store/results.ts";
import { command, result } from "./arbitraries.ts";
import { put, withKey } from "./helpers.ts";

function valueOrDecodeError<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
    return null;
  }
}

function codeOf(run: () => void): unknown {
  try {
    run();
    return null;
  } catch (error) {
    return (error as { code?: unknown }).code;
  }
}

describe("encoding", () => {
  test("round-trips every command and every result", async () => {
    await fc.assert(
      fc.property(command, (original) => {
        expect(decodeCommand(encodeCommand(original))).toEqual(original);
      }),
    );
    await fc.assert(
      fc.property(result, (original) => {
        expect(readWhole(encodeResult(original), readResult)).toEqual(original);
      }),
    );
  });

  test("decodes any bytes to a value that encodes to the same bytes, or throws DecodeError", async () => {
    const parts = fc.tuple(fc.nat(13), fc.nat(3), fc.uint8Array({ maxLength: 60 }));
    const bytes = parts.map(([type, kind, rest]) => Uint8Array.of(type, kind, ...rest));
    await fc.assert(
      fc.property(fc.oneof(bytes, fc.uint8Array()), (any) => {
        const decoded = valueOrDecodeError(() => decodeCommand(any));
        if (decoded !== null) expect(encodeCommand(decoded)).toEqual(any);
        const read = valueOrDecodeError(() => readWhole(any, readResult));
        if (read !== null) expect(encodeResult(read)).toEqual(any);
      }),
      { numRuns: 2000 },
    );
  });

  test("decodes a truncated or changed command, or throws DecodeError", async () => {
    await fc.assert(
      fc.property(command, fc.nat(), fc.nat(255), (original, at, byte) => {
        const bytes = encodeCommand(original);
        valueOrDecodeError(() => decodeCommand(bytes.subarray(0, at % bytes.length)));
        bytes[at % bytes.length] = byte;
        valueOrDecodeError(() => decodeCommand(bytes));
      }),
    );
  });

  test("decodes key and value without copying them", () => {
    const bytes = put("key", "value");
    const decoded = decodeCommand(bytes);
    expect(decoded.type === "put" && decoded.value.buffer === bytes.buffer && decoded.key.buffer === bytes.buffer).toBe(
      true,
    );
  });

  test("rejects a retry token that acknowledges its own sequence number", () => {
    const token: RetryToken = { kind: "session", session: 1, sequence: 5, acknowledged: 5 };
    expect(() => decodeCommand(put("a", "1", { retry: token }))).toThrow(DecodeError);
  });
});

describe("validateCommand", () => {
  test.each([
    [null, put("k".repeat(8192), "v".repeat(1536 * 1024), withKey("i".repeat(256)))],
    [null, encodeCommand({ type: "openSession" })],
    ["SYNOD_ERR_KEY_LENGTH", put("", "v")],
    ["SYNOD_ERR_KEY_LENGTH", put("é".repeat(4097), "v")],
    ["SYNOD_ERR_KEY_LENGTH", put("k".repeat(70_000), "v")],
    ["SYNOD_ERR_VALUE_TOO_LARGE", put("k", "v".repeat(1536 * 1024 + 1))],
    ["SYNOD_ERR_BAD_REQUEST", put("k", "v", withKey(""))],
    ["SYNOD_ERR_BAD_REQUEST", put("k", "v", withKey("é".repeat(129)))],
    ["SYNOD_ERR_BAD_REQUEST", new Uint8Array(0)],
  ])("returns or throws %s", (code, bytes) => {
    expect(codeOf(() => validateCommand(bytes))).toBe(code);
  });
});

describe("keys as text", () => {
  test("round-trip as UTF-8, including a byte order mark; invalid UTF-8 has no text", async () => {
    const point = fc.integer({ min: 0, max: 0x10ffff }).filter((each) => each < 0xd800 || each > 0xdfff);
    const anyText = fc.array(point).map((points) => String.fromCodePoint(...points));
    await fc.assert(
      fc.property(anyText, (text) => {
        expect(keyToText(keyFromText(text))).toBe(text);
      }),
    );
    expect(keyToText(keyFromText("\uFEFFa"))).toBe("\uFEFFa");
    expect(keyToText(Uint8Array.of(0xff))).toBeNull();
    expect(codeOf(() => keyFromText("\ud800"))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(codeOf(() => put("a", "1", withKey("\ud800")))).toBe("SYNOD_ERR_BAD_REQUEST");
  });
});
