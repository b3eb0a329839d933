import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DecodeError } from "../../../src/base/codec/byte-reader.ts";
import { peerUrl } from "../../../src/engine/transport/address.ts";
import { CLOSE, inboundWins, checkHello, linkVersion } from "../../../src/engine/transport/handshake.ts";
import { type Hello, decodeHello, encodeHello } from "../../../src/engine/transport/hello.ts";
import { idOf } from "./member.ts";

const LOCAL: Hello = {
  cluster: "c",
  memberId: idOf(1),
  memberName: "m1",
  boot: "b",
  machine: "store",
  version: 3,
  oldestVersion: 2,
};
const PEER: Hello = { ...LOCAL, memberId: idOf(2), memberName: "m2" };

describe("a hello", () => {
  it("survives encoding and decoding", async () => {
    const hellos = fc.record({
      cluster: fc.string({ maxLength: 100 }),
      memberId: fc.integer({ min: 1 }).map(idOf),
      memberName: fc.string({ maxLength: 100 }),
      machine: fc.string({ maxLength: 100 }),
      boot: fc.string({ maxLength: 100 }),
      version: fc.integer({ min: 1_000, max: 0xffffffff }),
      oldestVersion: fc.integer({ min: 0, max: 1_000 }),
    });
    await fc.assert(
      fc.property(hellos, fc.option(fc.integer({ min: 1 }).map(idOf)), (hello, dialled) => {
        const route = { from: "a:1", to: "b:2" };
        expect(decodeHello(encodeHello(hello, dialled, route))).toEqual({ hello, route, dialled });
      }),
    );
  });

  it("of a later version can be read, whatever fields it adds at the end", () => {
    const later = { ...PEER, version: 7, oldestVersion: 3 };
    expect(decodeHello(Buffer.concat([encodeHello(later, null), Buffer.from("whatever comes")]))).toEqual({
      hello: later,
      route: { from: "", to: "" },
      dialled: null,
    });
  });

  it("is invalid if its oldest version is newer than its newest", () => {
    expect(() => decodeHello(encodeHello({ ...PEER, version: 1, oldestVersion: 2 }, null))).toThrow(DecodeError);
  });

  it("of random bytes is decoded or refused with a DecodeError", async () => {
    const good = encodeHello(PEER, idOf(1));
    const place = fc.tuple(fc.nat(good.length - 1), fc.nat(255));
    const mangled = place.map(([at, byte]) => good.map((old, index) => (index === at ? byte : old)));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 3_000 }), mangled), (frame) => {
        try {
          decodeHello(frame);
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }),
    );
  });
});

describe("checking a hello", () => {
  it.each([
    ["the member that was dialled", PEER, null, idOf(2), undefined],
    ["a member that dialled us", PEER, idOf(1), null, undefined],
    ["another cluster", { ...PEER, cluster: "d" }, idOf(1), null, CLOSE.otherCluster],
    ["only a later version than ours", { ...PEER, version: 5, oldestVersion: 4 }, idOf(1), null, CLOSE.otherVersion],
    ["only an earlier version than ours", { ...PEER, version: 1, oldestVersion: 1 }, idOf(1), null, CLOSE.otherVersion],
    ["a later version beside ours", { ...PEER, version: 5, oldestVersion: 3 }, idOf(1), null, undefined],
    ["an earlier version beside ours", { ...PEER, version: 2, oldestVersion: 1 }, idOf(1), null, undefined],
    [
      "another member than the one that was dialled",
      { ...PEER, memberId: idOf(3) },
      null,
      idOf(2),
      CLOSE.otherMemberId,
    ],
    ["a dialler that wants another member", PEER, idOf(9), null, CLOSE.otherMemberId],
    ["ourselves", LOCAL, idOf(1), null, CLOSE.self],
    ["ourselves, when we dialled another member", LOCAL, null, idOf(2), CLOSE.self],
    ["a dialler that does not say which member it wants", PEER, null, null, CLOSE.malformed],
  ] as const)("handles %s", (_, hello, dialled, expected, code) => {
    const judged = checkHello(encodeHello(hello, dialled), LOCAL, expected);
    expect("code" in judged ? judged.code : undefined).toBe(code);
  });
});

describe("the version of a link", () => {
  it.each([
    [3, 2, 3],
    [5, 3, 3],
    [2, 1, 2],
    [5, 4, null],
    [1, 1, null],
  ])("to a peer that knows versions up to %i and from %i on is %s", (version, oldestVersion, spoken) => {
    expect(linkVersion(LOCAL, { ...PEER, version, oldestVersion })).toBe(spoken);
    expect(linkVersion({ ...PEER, version, oldestVersion }, LOCAL)).toBe(spoken);
  });
});

describe("two links between the same two members", () => {
  const up = (dialledByUs: boolean, boot = "b"): { dialledByUs: boolean; boot: string } => ({ dialledByUs, boot });
  it.each([
    ["no other link", true, null, false, true],
    ["our own dial in progress, as the smaller side", true, null, true, false],
    ["our own dial in progress, as the larger side", false, null, true, true],
    ["our own link up, as the smaller side", true, up(true), false, false],
    ["our own link up, as the larger side", false, up(true), false, true],
    ["an older link that the peer dialled", true, up(false), false, true],
    ["a link to the previous boot of the peer", true, up(true, "a"), false, true],
  ])("an inbound link meets %s", (_, weAreSmaller, existing, greeting, wins) => {
    expect(inboundWins({ weAreSmaller, boot: "b", up: existing, greeting })).toBe(wins);
  });
});

describe("an address", () => {
  it.each([
    ["127.0.0.1:7400", "ws://127.0.0.1:7400/v1/peer"],
    ["node-1.cluster_x.local:80", "ws://node-1.cluster_x.local/v1/peer"],
    ["[::1]:7400", "ws://[::1]:7400/v1/peer"],
    ["::1:7400", "ws://[::1]:7400/v1/peer"],
    ["2001:db8::5:1", "ws://[2001:db8::5]:1/v1/peer"],
  ])("%s is dialled at %s", (address, url) => {
    expect(peerUrl(address, false)?.href).toBe(url);
  });

  it.each([
    "",
    "host",
    ":80",
    "host:",
    "host:0",
    "host:65536",
    "host:8x",
    "a b:80",
    "a/b:80",
    "u@h:80",
    "[::1:80",
    "h#:80",
  ])("%j is invalid", (address) => {
    expect(peerUrl(address, false)).toBeNull();
  });

  it("never throws, whatever the text", async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.string(),
          fc.string().map((host) => `${host}:80`),
        ),
        (address) => void peerUrl(address, false),
      ),
    );
  });
});
