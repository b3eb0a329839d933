import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readRequest, type Request } from "../../src/api/client-protocol.ts";
import { readReply, type Reply } from "../../src/api/replies.ts";
import { ByteReader, DecodeError } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { writeReply, writeRequest } from "../fixtures/messages/clients.ts";
import { errorCode, query, queryResult, result } from "../store/arbitraries.ts";
import { FakeService } from "../server/http/fake-service.ts";

const bytes = fc.uint8Array({ maxLength: 40 });
const id = fc.integer({ min: 1, max: 0xffffffff });
const consistency = fc.constantFrom("linearizable", "local");
const request: fc.Arbitrary<Request> = fc.oneof(
  fc.record({ op: fc.constant("write" as const), id, command: bytes }),
  fc.record({ op: fc.constant("read" as const), id, consistency, query }),
  fc.record({ op: fc.constant("status" as const), id }),
);

const reply: fc.Arbitrary<Reply> = fc.oneof(
  fc.record({ type: fc.constant("result" as const), id, result }),
  fc.record({ type: fc.constant("read" as const), id, result: queryResult }),
  fc.record({ type: fc.constant("status" as const), id, status: fc.constant(new FakeService().status()) }),
  fc.record({
    type: fc.constant("error" as const),
    id,
    error: fc
      .tuple(
        errorCode,
        fc.string(),
        fc.option(fc.dictionary(fc.stringMatching(/^[a-z]{1,8}$/), fc.integer()), { nil: undefined }),
      )
      .map(([known, message, details]) => new SynodError(known, message, details)),
  }),
);

function decodeAll<T>(message: Uint8Array, decode: (reader: ByteReader) => T): T[] {
  const reader = new ByteReader(message);
  const items: T[] = [];
  while (reader.remaining > 0) items.push(decode(reader));
  return items;
}

function isValueOrDecodeError(decode: () => unknown): void {
  try {
    decode();
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
  }
}

describe("requests", () => {
  it("survive encoding and decoding, several in one message", async () => {
    await fc.assert(
      fc.property(fc.array(request, { maxLength: 8 }), (requests) => {
        const writer = new ByteWriter();
        for (const item of requests) writeRequest(writer, item);
        expect(decodeAll(writer.finish(), readRequest)).toEqual(requests);
      }),
    );
  });

  it("decode from any bytes or fail with a clear error", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (message) =>
        isValueOrDecodeError(() => decodeAll(message, readRequest)),
      ),
    );
  });

  it("decode or fail with a clear error after any corruption of a message", async () => {
    await fc.assert(
      fc.property(request, fc.nat(), fc.nat(255), fc.nat(), (item, at, byte, length) => {
        const writer = new ByteWriter();
        writeRequest(writer, item);
        const message = writer.finish();
        message[at % message.length] = byte;
        isValueOrDecodeError(() => decodeAll(message.subarray(0, length % (message.length + 1)), readRequest));
      }),
    );
  });
});

describe("replies", () => {
  it("survive encoding and decoding, several in one message", async () => {
    await fc.assert(
      fc.property(fc.array(reply, { maxLength: 8 }), (replies) => {
        const writer = new ByteWriter();
        for (const item of replies) writeReply(writer, item);
        const read = decodeAll(writer.finish(), readReply);
        expect(read).toEqual(replies);
        for (const [index, item] of replies.entries()) {
          if (item.type === "error")
            expect((read[index] as { error: SynodError }).error.toBody()).toEqual(item.error.toBody());
        }
      }),
    );
  });

  it("decode from any bytes or fail with a clear error", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (message) =>
        isValueOrDecodeError(() => decodeAll(message, readReply)),
      ),
    );
  });

  it("decode or fail with a clear error after any corruption of a message", async () => {
    await fc.assert(
      fc.property(reply, fc.nat(), fc.nat(255), (item, at, byte) => {
        const writer = new ByteWriter();
        writeReply(writer, item);
        const message = writer.finish();
        message[at % message.length] = byte;
        isValueOrDecodeError(() => decodeAll(message, readReply));
      }),
    );
  });

  it("keep the advice about retries for an error code of a newer version", () => {
    const error = (retryable: number, unknown: number): SynodError => {
      const writer = new ByteWriter()
        .u8(5)
        .u32(1)
        .text("SYNOD_ERR_FROM_THE_FUTURE")
        .text("text")
        .u8(retryable)
        .u8(unknown)
        .text("");
      return (readReply(new ByteReader(writer.finish())) as { error: SynodError }).error;
    };
    expect(error(0, 1).kind.outcomeUnknown).toBe(true);
    expect(error(1, 1).kind).toMatchObject({ retryable: false, outcomeUnknown: true });
    expect(error(1, 0).kind).toMatchObject({ retryable: true, outcomeUnknown: false });
    expect(error(0, 0).kind).toMatchObject({ retryable: false, outcomeUnknown: false });
    expect(error(0, 0).message).toContain("SYNOD_ERR_FROM_THE_FUTURE");
  });
});
