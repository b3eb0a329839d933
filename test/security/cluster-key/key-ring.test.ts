import { createHash, createHmac } from "node:crypto";
import { describe, expect, it, vi } from "vitest";
import { proveKeys, provenKey } from "../../../src/security/cluster-key/call-proof.ts";
import { fingerprint, parseKey } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { key, keyText } from "./keys.ts";

describe("a key", () => {
  it("has a hash as its fingerprint", () => {
    const raw = Buffer.from(keyText(1), "hex");
    const named = createHash("sha256")
      .update(Buffer.concat([Buffer.from("synod key fingerprint"), raw]))
      .digest("hex")
      .slice(0, 16);
    expect(fingerprint(key(1))).toBe(named);
  });

  it("is parsed despite a trailing newline", () => {
    expect(parseKey(`${keyText(7)}\n`, "f")).toEqual(key(7));
  });

  it.each(["", "ab".repeat(31), "ab".repeat(33), "xy".repeat(32), `${"ab".repeat(16)} ${"ab".repeat(16)}`])(
    "is not %j",
    (text) => {
      expect(() => parseKey(text, "the file")).toThrow(/^the file does not contain a key/);
    },
  );
});

describe("a ring of keys", () => {
  const names = (...numbers: number[]): string[] => numbers.map((number) => fingerprint(key(number)));
  const channel = new Uint8Array(32);
  const proofBy = (number: number): string => proveKeys(new KeyRing([key(number)]), "caller", channel);
  const accepts = (ring: KeyRing, number: number): boolean =>
    provenKey(ring, "caller", channel, proofBy(number)) !== null;

  it("has the last read keys, starting with the one in use", () => {
    expect(new KeyRing([key(2), key(1)]).fingerprints).toEqual(names(2, 1));
  });

  it("still accepts removed keys, so that a lost key can be replaced without an outage", () => {
    const ring = new KeyRing([key(1)]);
    ring.update([key(2)]);
    expect([accepts(ring, 1), accepts(ring, 2)]).toEqual([true, true]);
    ring.update([key(3)]);
    expect(ring.fingerprints).toEqual(names(3, 2, 1));
    expect(names(3, 2, 1).map((name) => ring.isCurrent(name))).toEqual([true, false, false]);
  });

  it.each([
    ["a minute, if all members have its successor", false, 5_000, 55_000],
    ["ten minutes, if a member may still need it", true, 8 * 60_000, 9 * 60_000 + 55_000],
  ])("drops a removed key within %s", (_, isNeeded, keptMs, goneMs) => {
    const ring = new KeyRing([key(2), key(1)]);
    const acceptsAt = (nowMs: number): boolean[] => {
      ring.update([key(2)], nowMs);
      ring.expire(isNeeded, nowMs);
      return [accepts(ring, 1), accepts(ring, 2)];
    };
    expect([0, keptMs, goneMs].map(acceptsAt)).toEqual([
      [true, true],
      [true, true],
      [false, true],
    ]);
  });

  it("keeps a key that is put back", () => {
    const ring = new KeyRing([key(1)]);
    ring.update([key(2)], 0);
    ring.update([key(1)], 1);
    ring.expire(false, 3_600_000);
    expect(ring.fingerprints).toEqual(names(1));
  });

  it("of a command keeps its keys while they cannot be read", async () => {
    const read = vi
      .fn()
      .mockRejectedValueOnce(new Error("half written"))
      .mockResolvedValue([key(2)]);
    const ring = new KeyRing([key(1)], read);
    await ring.reread();
    expect(ring.fingerprints).toEqual(names(1));
    await ring.reread();
    expect(ring.fingerprints).toEqual(names(2, 1));
  });

  it("holds at most four keys", () => {
    const ring = new KeyRing([key(1), key(2)]);
    for (let number = 3; number < 20; number++) {
      ring.update([key(number), key(number + 100)]);
      expect(ring.fingerprints.length).toBeLessThanOrEqual(4);
    }
  });

  it.each([
    ["nothing", ""],
    ["another key's proof", proofBy(9)],
    ["the key itself", keyText(1)],
    ["a part of the proof", proofBy(1).slice(0, -1)],
  ])("rejects a caller with %s", (_, header) => {
    expect(provenKey(new KeyRing([key(1)]), "caller", channel, header)).toBeNull();
  });

  it("computes proofs only with a key that it has", () => {
    const ring = new KeyRing([key(1)]);
    const proof = createHmac("sha256", Buffer.from(keyText(1), "hex"))
      .update("text")
      .digest();
    expect(Buffer.from(ring.proof(fingerprint(key(1)), Buffer.from("text")) ?? [])).toEqual(proof);
    expect(ring.proof(fingerprint(key(2)), Buffer.from("text"))).toBeNull();
  });
});
