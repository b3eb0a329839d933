import { once } from "node:events";
import { connect } from "node:net";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { PEER_PATH } from "../../../src/engine/transport/address.ts";
import { CLOSE } from "../../../src/engine/transport/handshake.ts";
import { encodeHello } from "../../../src/engine/transport/hello.ts";
import { bytes, idOf, linked, rawHello } from "./member.ts";
import { RawPeer } from "./raw-peer.ts";
import { startedMembers } from "./started-members.ts";

const { member } = startedMembers();

describe("a transport refuses a link", () => {
  it.each([
    ["to a member of another cluster", { cluster: "d" }, CLOSE.otherCluster, /cluster/],
    ["to a member with another protocol version", { version: 2, oldestVersion: 2 }, CLOSE.otherVersion, /version/],
    ["to the member itself", { memberId: idOf(1) }, CLOSE.self, /itself/],
    ["to another member than the one that was dialled", { memberId: idOf(3) }, CLOSE.otherMemberId, /member id/],
  ] as const)("%s, and both sides report it", async (_, hello, code, message) => {
    const a = await member({ number: 1 });
    const b = await member({ number: 2, hello });
    a.addresses.set(idOf(2), b.info.address);
    a.transport.setPeers([{ id: idOf(2), name: "m2", address: "" }]);
    await Promise.all([a, b].map((one) => one.until(() => one.refusals.length > 0)));
    expect(a.refusals[0]).toMatchObject({ code, dialled: idOf(2), by: "us" });
    expect(b.refusals[0]).toMatchObject({ code, dialled: null, by: "us" });
    for (const one of [a, b]) {
      expect(one.refusals[0]?.message).toMatch(message);
      expect(one.log).toEqual([]);
    }
    expect(a.transport.links()[0]).toMatchObject({
      state: expect.not.stringMatching("up"),
      refused: expect.stringMatching(message),
    });
  });

  it("with a code and a reason on the wire", async () => {
    const a = await member({ number: 1 });
    const raw = await RawPeer.greet(a, { ...rawHello(2), cluster: "d" });
    expect(await raw.closed).toEqual({ code: 4001, reason: "cluster d, not c" });
  });

  it("until the cause is gone", async () => {
    const a = await member({ number: 1 });
    const wrong = await member({ number: 2, hello: { memberId: idOf(3) } });
    const right = await member({ number: 2 });
    a.addresses.set(idOf(2), wrong.info.address);
    a.transport.setPeers([right.info]);
    await a.until(() => a.refusals.length > 0);
    a.addresses.set(idOf(2), right.info.address);
    expect(a.transport.links()[0]?.refused).toMatch(/member id/);
    await linked(a, right);
    expect(a.transport.links()[0]?.refused).toBeNull();
  });

  it("beyond the limit of unknown members, but not to a known one", async () => {
    const a = await member({ number: 1, limits: { unknownLinks: 2 } });
    const raws = [await RawPeer.greet(a, rawHello(2)), await RawPeer.greet(a, rawHello(3))];
    const third = await RawPeer.greet(a, rawHello(4));
    expect((await third.closed).code).toBe(CLOSE.tooManyUnknown);
    a.transport.setPeers([{ id: idOf(4), name: "m4", address: "" }]);
    const known = await RawPeer.greet(a, rawHello(4, "again"));
    expect(a.log).toEqual(["up 2", "up 3", "up 4"]);
    raws[0]?.ws.terminate();
    await a.until(() => a.log.includes("down 2"));
    await RawPeer.greet(a, rawHello(5));
    expect(a.log.at(-1)).toBe("up 5");
    expect(known.ws.readyState).toBe(known.ws.OPEN);
  });

  it("while too many connections have not sent a hello", async () => {
    const a = await member({ number: 1, limits: { pendingHandshakes: 1 } });
    await RawPeer.dial(a);
    await expect(RawPeer.dial(a)).rejects.toThrow();
  });

  // Only Linux has more than one loopback address.
  it.skipIf(process.platform !== "linux")("unless those connections come from another address", async () => {
    const a = await member({ number: 1, limits: { pendingHandshakes: 1 } });
    const outsider = new WebSocket(`ws://${a.info.address}${PEER_PATH}`, { localAddress: "127.0.0.2" });
    await once(outsider, "open");
    await RawPeer.dial(a);
    outsider.terminate();
  });

  it("and the dialler is told", async () => {
    const a = await member({ number: 1, limits: { unknownLinks: 0 } });
    const b = await member({ number: 2 });
    b.knows(a);
    await b.until(() => b.refusals.length > 0);
    expect(b.refusals[0]).toMatchObject({ code: CLOSE.tooManyUnknown, dialled: idOf(1) });
  });
});

describe("a member that is not in the list", () => {
  it("can connect, and messages flow both ways", async () => {
    const a = await member({ number: 1 });
    const b = await member({ number: 2 });
    b.knows(a);
    await linked(a, b);
    b.transport.send(idOf(1), bytes("prepare"), "urgent");
    await a.until(() => a.texts.length === 1);
    expect(a.transport.send(idOf(2), bytes("promise"), "urgent")).toBe(true);
    await b.until(() => b.texts.length === 1);
    expect(a.transport.links()).toMatchObject([{ peer: idOf(2), name: "m2", state: "up" }]);
  });
});

describe("malformed input", () => {
  it.each<[string, Buffer | string, number]>([
    ["an empty frame", Buffer.alloc(0), CLOSE.malformed],
    ["an item longer than its frame", Buffer.from([255, 0, 0, 0, 1]), CLOSE.malformed],
    ["a text frame", "hello", CLOSE.malformed],
    ["a frame above the size limit", Buffer.alloc(256 * 1024 + 1), 1009],
  ])("closes the link with a reason after %s", async (_, frame, code) => {
    const a = await member({ number: 1 });
    const raw = await RawPeer.greet(a, rawHello(2));
    raw.ws.send(frame);
    expect((await raw.closed).code).toBe(code);
    await a.until(() => a.log.includes("down 2"));
  });

  it("refuses a first frame that is not a hello", async () => {
    const a = await member({ number: 1 });
    const raw = await RawPeer.dial(a);
    raw.ws.send("nonsense");
    expect(await raw.closed).toMatchObject({ code: CLOSE.malformed });
    expect(a.refusals).toMatchObject([{ code: CLOSE.malformed, by: "us" }]);
  });

  it("survives random bytes in WebSocket frames", async () => {
    const a = await member({ number: 1 });
    const frames = fc.array(fc.uint8Array({ maxLength: 64 }), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.property(frames, fc.boolean(), async (bodies, greeted) => {
        const raw = greeted ? await RawPeer.greet(a, rawHello(2)) : await RawPeer.dial(a);
        for (const body of bodies) raw.ws.send(body);
        raw.ws.close();
        await raw.closed;
      }),
      { numRuns: 100 },
    );
    await RawPeer.greet(a, rawHello(2, "last"));
    expect(a.log.at(-1)).toBe("up 2");
  });

  it("survives random bytes below the WebSocket layer", async () => {
    const a = await member({ number: 1 });
    const upgrade =
      `GET ${PEER_PATH} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), async (garbage) => {
        const socket = connect(a.port, "127.0.0.1");
        const closed = new Promise((resolve) => socket.on("close", resolve));
        socket.on("error", () => {}).resume();
        socket.write(upgrade);
        socket.end(garbage);
        await closed;
      }),
      { numRuns: 100 },
    );
    await RawPeer.greet(a, rawHello(2));
    expect(a.log).toEqual(["up 2"]);
  });

  it("answers a malformed upgrade request without making a link", async () => {
    const a = await member({ number: 1 });
    const socket = connect(a.port, "127.0.0.1");
    const closed = new Promise((resolve) => socket.on("close", resolve));
    socket.on("error", () => {});
    socket.write(`GET ${PEER_PATH} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
    const answer = await new Promise((resolve) => socket.once("data", resolve));
    expect(String(answer)).toMatch(/^HTTP\/1\.1 400/);
    await closed;
  });

  it("detects a malformed frame in the same packet as a valid hello", async () => {
    const a = await member({ number: 1 });
    const raw = await RawPeer.dial(a);
    raw.ws.send(encodeHello(rawHello(2), idOf(1)));
    raw.ws.send(Buffer.from([1]));
    expect((await raw.closed).code).toBe(CLOSE.malformed);
    expect(a.log).toEqual(["up 2", "down 2"]);
  });
});
