import { expect, it, onTestFinished } from "vitest";
import { CLOSE } from "../../../src/engine/transport/handshake.ts";
import { encodeHello } from "../../../src/engine/transport/hello.ts";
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
