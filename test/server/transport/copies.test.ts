import { expect, it, onTestFinished } from "vitest";
import { CLOSE } from "../../../src/server/transport/handshake.ts";
import { encodeHello } from "../../../src/server/transport/hello.ts";
import { bytes, idOf, Member, type MemberOptions, rawHello } from "./member.ts";
import { RawPeer } from "./raw-peer.ts";

/** Longer than the test's own timeout. */
const NEVER_MS = 600_000;

async function member(options: MemberOptions): Promise<Member> {
  const made = await Member.listening(options);
  onTestFinished(() => made.stop());
  made.transport.start();
  return made;
}

it("refuses a second process with the same member id once the first has answered", async () => {
  const a = await member({ number: 1, limits: { challengeMs: NEVER_MS } });
  await RawPeer.greet(a, rawHello(2, "first"));
  const copy = await RawPeer.greet(a, rawHello(2, "second"));
  expect(await copy.closed).toMatchObject({
    code: CLOSE.copied,
    reason: expect.stringContaining("copied or restored volume"),
  });
  expect(copy.frames).toEqual([]);
  expect(a.log).toEqual(["up 2"]);
  expect(a.refusals).toMatchObject([{ code: CLOSE.copied, by: "us" }]);
  expect(a.transport.send(idOf(2), bytes("to the first"), "urgent")).toBe(true);
});

it("accepts the waiting second process as soon as the link of the first ends", async () => {
  const a = await member({ number: 1, limits: { challengeMs: NEVER_MS } });
  const first = await RawPeer.greet(a, rawHello(2, "first"), a.hello.memberId, false);
  const second = await RawPeer.dial(a);
  second.ws.send(encodeHello(rawHello(2, "second"), a.hello.memberId));
  first.ws.terminate();
  await second.received(1);
  await a.until(() => a.log.length === 3);
  expect(a.log).toEqual(["up 2", "down 2", "up 2"]);
});

it("closes a second process that sends another hello while it waits for the verdict", async () => {
  const a = await member({ number: 1, limits: { challengeMs: NEVER_MS } });
  const first = await RawPeer.greet(a, rawHello(2, "first"), a.hello.memberId, false);
  const second = await RawPeer.dial(a);
  for (const hello of [rawHello(2, "second"), rawHello(3)]) second.ws.send(encodeHello(hello, a.hello.memberId));
  await Promise.race([second.received(1), second.closed]);
  first.ws.terminate();
  await a.until(() => a.log.includes("down 2"));
  expect(a.log).toEqual(["up 2", "down 2"]);
  expect((await second.closed).code).toBe(CLOSE.malformed);
});

it.each([
  ["x".repeat(125), CLOSE.copied],
  ["x".repeat(126), CLOSE.malformed],
  ["ä".repeat(63), CLOSE.malformed],
])("asks the first process about a boot nonce only if that fits in a ping: %#", async (boot, code) => {
  const a = await member({ number: 1, limits: { challengeMs: NEVER_MS } });
  await RawPeer.greet(a, rawHello(2, "first"));
  const second = await RawPeer.greet(a, rawHello(2, boot));
  expect((await second.closed).code).toBe(code);
});

it("accepts any number of new links from the same process", async () => {
  const a = await member({ number: 1, limits: { challengeMs: NEVER_MS } });
  await RawPeer.greet(a, rawHello(2, "first"));
  await RawPeer.greet(a, rawHello(2, "first"));
  expect(a.log).toEqual(["up 2", "down 2", "up 2"]);
});

it("refuses a peer that comes back with fewer records than it reported, in its hello or later", async () => {
  const a = await member({ number: 1 });
  const comeWith = async (lastRecord: number): Promise<RawPeer> => {
    const peer = await RawPeer.greet(a, { ...rawHello(2), lastRecord });
    peer.ws.terminate();
    return peer;
  };
  a.transport.setPeers([a.info, { id: idOf(2), name: "m2", address: "127.0.0.1:1" }]);
  await comeWith(7);
  await a.until(() => a.log.at(-1) === "down 2");
  expect(await (await RawPeer.greet(a, { ...rawHello(2), lastRecord: 6 })).closed).toMatchObject({
    code: CLOSE.copied,
    reason: expect.stringMatching(/record 6.*record 7/),
  });
  const again = await RawPeer.greet(a, { ...rawHello(2), lastRecord: 7 });
  a.transport.noteRecords(idOf(2), 12);
  again.ws.terminate();
  await a.until(() => a.log.at(-1) === "down 2" && a.log.length === 4);
  expect((await (await RawPeer.greet(a, { ...rawHello(2), lastRecord: 11 })).closed).code).toBe(CLOSE.copied);
  await comeWith(12);
  expect(a.log).toHaveLength(5);
});

it.each([
  { from: "the same process", boot: "first", refusals: [] },
  { from: "another process", boot: "second", refusals: [{ code: CLOSE.copied }] },
])("judges a hello from $from that a report on an older link has overtaken", async ({ boot, refusals }) => {
  const a = await member({ number: 1 });
  await RawPeer.greet(a, { ...rawHello(2, "first"), lastRecord: 7 });
  const late = await RawPeer.dial(a);
  a.transport.noteRecords(idOf(2), 9);
  late.ws.send(encodeHello({ ...rawHello(2, boot), lastRecord: 7 }, a.hello.memberId));
  await Promise.race([late.received(1), late.closed]);
  expect(a.refusals).toMatchObject(refusals);
});

it("tells a member that it was refused as a copy, whichever side dialled", async () => {
  for (const dials of ["copy", "peer"] as const) {
    const peer = await member({ number: 1 });
    const copy = await member({ number: 2, hello: { lastRecord: 5 } });
    const before = await member({ number: 2, hello: { lastRecord: 9 } });
    peer.knows(before);
    await peer.until(() => peer.up(before));
    await before.stop();
    await peer.until(() => !peer.up(before));
    if (dials === "copy") copy.knows(peer);
    else peer.knows(copy);
    await copy.until(() => copy.refusals.some(({ code, by }) => code === CLOSE.copied && by === "peer"));
    expect(peer.log).toEqual(["up 2", "down 2"]);
  }
});
