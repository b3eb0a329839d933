import { expect, onTestFinished, test } from "vitest";
import { refusalError } from "../../src/api/refusal.ts";
import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import { onLimitReached } from "../../src/base/limit-reached.ts";
import { encodeCommand, NO_RETRY } from "../../src/store/commands.ts";
import { encodeOwner, NOBODY, type Owner } from "../../src/store/owners/owner.ts";
import { encodeResult, readResult } from "../../src/store/results.ts";
import { inSession, Machine, put, transaction, withKey } from "./helpers.ts";

const maxBytes = (bytes: number): Partial<Owner> => ({ quotas: [{ prefix: new Uint8Array(), maxBytes: bytes }] });
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const puts = (prefix: number, more = {}) =>
  times(1_000, (index) => ({ put: `${prefix}/${index}`, value: "", ...more }));
const grant = (id: number) =>
  encodeCommand({ type: "grantLease", id: BigInt(id), ttlMs: 5_000, nonce: 1, retry: NO_RETRY });

test.each<[RegExp, Partial<Owner>, (number: number, machine: Machine) => Uint8Array]>([
  [/writes in one session.*Wait/, {}, (_, machine) => put("a", "", inSession(machine.openSession(), 2_000))],
  [/all sessions keep.*close/, {}, (_, machine) => put("a", "", inSession(machine.openSession(), 1))],
  [/Idempotency keys and.*Use fewer/, {}, (number) => put("a", "", withKey(`${number}`))],
  [/Kept results.*raise maxBytes/, maxBytes(1e6), (number) => put("a", "", withKey(`${number}`))],
  [/maxBytes of an access rule.*Delete/, maxBytes(1), () => put("a", "")],
  [/maxBytes of an access rule.*raise/, maxBytes(1), () => transaction({ then: puts(0) })],
  [/maxLeases of an access rule.*raise/, { maxLeases: 1 }, grant],
  [/Leases and TTLs.*raise maxBytes/, maxBytes(1), grant],
  [/Leases and TTLs.*share a lease/, maxBytes(4e6), (number) => transaction({ then: puts(number, { ttlMs: 1_000 }) })],
  [
    /transaction scans.*Narrow/,
    {},
    () => transaction({ if: times(100, () => ({ prefix: "0", exists: false })), then: puts(0) }),
  ],
])("a refusal by the state reaches the caller with its limit and advice: %s", (text, rule, commandOf) => {
  const machine = new Machine({ maxSessionResults: 1_024, maxIdempotencyKeys: 12_000 });
  const reported: string[] = [];
  onTestFinished(onLimitReached((limit) => reported.push(limit)));
  const owner = encodeOwner({ ...NOBODY, name: "app", ...rule });
  for (let number = 1; number < 20_000; number++) {
    const sent = encodeResult(machine.apply(Buffer.concat([owner, commandOf(number, machine)])));
    const result = readResult(new ByteReader(sent));
    if (result.type !== "refused") continue;
    expect(reported).toEqual([result.limit]);
    return expect(refusalError(result).message).toMatch(text);
  }
  expect.fail("no command was refused");
});
