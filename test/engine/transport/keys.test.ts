import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { fingerprint } from "../../../src/security/cluster-key/key.ts";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { CLOSE } from "../../../src/engine/transport/handshake.ts";
import { encodeHello } from "../../../src/engine/transport/hello.ts";
import { FOREIGN_PROOF, LinkProof, NOT_ENCRYPTED } from "../../../src/engine/transport/link-proof.ts";
import { key } from "../../security/cluster-key/keys.ts";
import { bytes, idOf, linked, type Member, rawHello } from "./member.ts";
import { RawPeer } from "./raw-peer.ts";
import { startedMembers } from "./started-members.ts";

const { member } = startedMembers();

const ring = (...numbers: number[]): KeyRing => new KeyRing(numbers.map(key));

describe("members that hold a key", () => {
  it.each([
    ["the same key", [1], [1]],
    ["the old key of one and the only key of the other", [2, 1], [1]],
    ["a shared older key", [3, 2], [4, 2]],
  ])("connect with %s, whichever side dials", async (_, ours, theirs) => {
    const a = await member({ number: 1, keys: ring(...ours) });
    const b = await member({ number: 2, keys: ring(...theirs) });
    a.knows(b);
    await linked(a, b);
    b.knows(a);
    a.transport.send(idOf(2), bytes("there"), "urgent");
    b.transport.send(idOf(1), bytes("back"), "urgent");
    await Promise.all([a.until(() => a.texts.includes("back")), b.until(() => b.texts.includes("there"))]);
    expect([...a.refusals, ...b.refusals]).toEqual([]);
  });

  it("end with one link when they dial each other at the same time", async () => {
    const [a, b] = [await member({ number: 1, keys: ring(1) }), await member({ number: 2, keys: ring(1) })];
    a.knows(b);
    b.knows(a);
    await linked(a, b);
    a.transport.send(idOf(2), bytes("once"), "bulk");
    await b.until(() => b.texts.includes("once"));
    expect(b.texts).toEqual(["once"]);
  });

  it.each([
    ["no key", undefined],
    ["another key", ring(2)],
  ])("do not connect to a member with %s, whichever side dials", async (_, keys) => {
    const a = await member({ number: 1, keys: ring(1) });
    const b = await member({ number: 2, ...(keys === undefined ? {} : { keys }) });
    for (const [dialler, dialled] of [
      [a, b],
      [b, a],
    ] as const) {
      dialler.knows(dialled);
      const before = dialler.refusals.length;
      await dialler.until(() => dialler.refusals.length > before);
      await dialled.until(() => dialled.refusals.some(({ by, dialled: whom }) => by === "us" && whom === null));
      expect(dialler.refusals.at(-1)).toMatchObject({ code: CLOSE.unproven, dialled: dialled.hello.memberId });
      expect(dialled.refusals.at(-1)).toMatchObject({ code: CLOSE.unproven });
      const link = dialler.transport.links().find(({ peer }) => peer === dialled.hello.memberId);
      expect(link).toMatchObject({ state: expect.not.stringMatching("up"), refused: expect.stringMatching(/key/) });
      dialler.transport.setPeers([]);
    }
    expect([...a.log, ...b.log]).toEqual([]);
  });

  it("keep a link on which the peer proves the new key, and close one that has only the removed key", async () => {
    const limits = { pingIntervalMs: 20, silentIntervals: 10_000 };
    const [ours, updated] = [ring(1), ring(1)];
    const a = await member({ number: 1, keys: ours, limits });
    const b = await member({ number: 2, keys: updated, limits });
    const thief = await member({ number: 3, keys: ring(1), limits });
    for (const other of [b, thief]) other.knows(a);
    await Promise.all([linked(a, b), linked(a, thief)]);
    a.knows(b);
    ours.update([key(2)], 0);
    expect(a.transport.peersUseCurrentKeys).toBe(false);
    updated.update([key(2)], 0);
    await expect.poll(() => [a, b].map(({ transport }) => transport.peersUseCurrentKeys)).toEqual([true, true]);

    for (const keys of [ours, updated]) keys.expire(false, 3_600_000);
    await thief.until(() => thief.refusals.length > 0);
    expect([a.up(b), a.up(thief)]).toEqual([true, false]);
    expect(b.log.filter((line) => line.startsWith("down"))).toEqual([]);
  });

  it("take no renewal that is their own, or is for another connection", () => {
    const [channel, other] = [new Uint8Array(32), new Uint8Array(32).fill(1)];
    const proof = new LinkProof(ring(2), true, channel);
    const takes = (from: LinkProof): boolean => proof.takeRenewal(Buffer.from(from.renewals()[0] ?? ""));
    const wrong = [proof, new LinkProof(ring(2), false, other), new LinkProof(ring(1), false, channel)];
    expect(wrong.map(takes)).toEqual([false, false, false]);
    expect(takes(new LinkProof(ring(2), false, channel))).toBe(true);
  });

  it("rotate their key under load without losing a link", async () => {
    const rings = [ring(1), ring(1), ring(1)];
    const all: Member[] = [];
    for (const [index, keys] of rings.entries()) all.push(await member({ number: index + 1, keys }));
    for (const one of all) one.knows(...all.filter((other) => other !== one));
    const pairs = all.flatMap((one) => all.filter((other) => other !== one).map((other) => [one, other] as const));
    await Promise.all(pairs.map(([one, other]) => linked(one, other)));
    let sent = 0;
    const everybodyHears = async (): Promise<void> => {
      sent += 1;
      const text = `message ${sent}`;
      for (const [one, other] of pairs)
        expect(one.transport.send(other.hello.memberId, bytes(text), "urgent")).toBe(true);
      await Promise.all(all.map((one) => one.until(() => one.texts.filter((heard) => heard === text).length === 2)));
    };
    // Rotate as the controller does: members read the new key next to the old one, one after the other, and later the
    // new key alone.
    for (const keys of [[key(2), key(1)], [key(2)]]) {
      for (const keyring of rings) {
        keyring.update(keys);
        await everybodyHears();
        const downs = (): number => all.flatMap((one) => one.log).filter((line) => line.startsWith("down")).length;
        const before = downs();
        for (const socket of all.flatMap((one) => [...one.inbound])) socket.destroy();
        // Each of the three links closes on both sides and is made again.
        const whole = (): boolean => downs() >= before + 6 && pairs.every(([one, other]) => one.up(other));
        await Promise.race(all.map((one) => one.until(whole)));
      }
    }
    await everybodyHears();
    expect(all.flatMap((one) => one.refusals)).toEqual([]);
  });
});

describe("a process without the key", () => {
  /** Records the frames of a member with the key while it dials `target`. */
  async function record(target: Member): Promise<{ sent: Uint8Array[]; received: readonly Buffer[] }> {
    const raw = await RawPeer.dial(target, true, "wss");
    const proof = new LinkProof(ring(1), true, raw.channel);
    const sent = [proof.question()];
    raw.ws.send(sent[0] as Uint8Array);
    await raw.received(1);
    const step = proof.take(raw.frames[0] as Buffer);
    if ("fault" in step || step.send === null) throw new Error("the proof is not concluded");
    sent.push(step.send, encodeHello(rawHello(2), target.hello.memberId));
    for (const frame of sent.slice(1)) raw.ws.send(frame);
    await target.until(() => target.log.includes("up 2"));
    raw.ws.terminate();
    await target.until(() => target.log.includes("down 2"));
    return { sent, received: raw.frames };
  }

  it("cannot replay a recorded handshake", async () => {
    const a = await member({ number: 1, keys: ring(1) });
    const { sent } = await record(a);
    const raw = await RawPeer.dial(a, true, "wss");
    raw.ws.send(sent[0] as Uint8Array);
    await raw.received(1);
    for (const frame of sent.slice(1)) raw.ws.send(frame);
    expect(await raw.closed).toEqual({ code: CLOSE.unproven, reason: FOREIGN_PROOF });
    expect(a.log).toEqual(["up 2", "down 2"]);
  });

  it("cannot send a member's own proof back to it", async () => {
    const a = await member({ number: 1, keys: ring(1) });
    const raw = await RawPeer.dial(a, true, "wss");
    raw.ws.send(new LinkProof(ring(1), true, raw.channel).question());
    await raw.received(1);
    const answer = raw.frames[0] as Buffer;
    const conclusion = Buffer.concat([answer.subarray(0, 4), Buffer.from([3]), answer.subarray(-32)]);
    raw.ws.send(conclusion);
    expect((await raw.closed).code).toBe(CLOSE.unproven);
  });

  it.each([
    ["a hello", (a: Member) => encodeHello(rawHello(2), a.hello.memberId)],
    ["the last frame of a handshake", () => Buffer.from("53594e5003" + "00".repeat(32), "hex")],
    ["other bytes", () => Buffer.from("anything")],
    ["nothing", () => Buffer.alloc(0)],
  ])("is refused if it starts with %s", async (_, frame) => {
    const a = await member({ number: 1, keys: ring(1) });
    const raw = await RawPeer.dial(a, true, "wss");
    raw.ws.send(frame(a));
    expect((await raw.closed).code).toBe(CLOSE.unproven);
    expect(raw.frames).toEqual([]);
  });

  it("never sees the key", async () => {
    const a = await member({ number: 1, keys: ring(1) });
    const { sent, received } = await record(a);
    const wire = Buffer.concat([...sent, ...received]).toString("latin1");
    const secrets = [Buffer.from(key(1)), Buffer.from(key(1)).toString("hex")];
    for (const secret of secrets)
      expect(wire).not.toContain(typeof secret === "string" ? secret : secret.toString("latin1"));
    expect(wire).toContain(fingerprint(key(1)));
  });

  it("cannot make a member believe that it is a copy", async () => {
    const a = await member({ number: 1, keys: ring(1) });
    const impostor = await member({ number: 2 });
    impostor.server.removeAllListeners("upgrade");
    const { WebSocketServer } = await import("ws");
    const server = new WebSocketServer({ noServer: true });
    impostor.server.on("upgrade", (request, socket, head) => {
      server.handleUpgrade(request, socket, head, (ws) => ws.close(CLOSE.copied, "copied or restored volume"));
    });
    a.knows(impostor);
    await a.until(() => a.refusals.length > 0);
    expect(a.refusals[0]).toMatchObject({ code: CLOSE.unproven, by: "peer" });
  });
});

describe("an encrypted link", () => {
  const channel = (number: number): Uint8Array => new Uint8Array(32).fill(number);

  /** The fault that ends a handshake over these channels; null if both sides are proven. */
  function faultBetween(ours: Uint8Array | null, theirs: Uint8Array | null): string | null {
    const dialler = new LinkProof(ring(1), true, ours);
    const dialled = new LinkProof(ring(1), false, theirs);
    let frame: Uint8Array | null = dialler.question();
    for (const side of [dialled, dialler, dialled]) {
      const step = side.take(frame ?? new Uint8Array());
      if ("fault" in step) return step.fault;
      frame = step.send;
    }
    return null;
  }

  it("is made only if both members see the same channel, so nobody between them can decrypt it", () => {
    expect(faultBetween(channel(1), channel(1))).toBeNull();
    expect(faultBetween(channel(1), channel(2))).toBe(FOREIGN_PROOF);
    expect(faultBetween(channel(1), null)).toBe(NOT_ENCRYPTED);
    expect(faultBetween(null, channel(1))).toBe(NOT_ENCRYPTED);
    expect(faultBetween(null, null)).toBe(NOT_ENCRYPTED);
  });

  it("is not replaced by a plain one if something between two members refuses TLS", async () => {
    const [a, b] = [await member({ number: 1, keys: ring(1) }), await member({ number: 2, keys: ring(1), tls: false })];
    a.knows(b);
    await a.until(() => a.refusals.length > 0);
    expect(a.transport.links()[0]).toMatchObject({ state: expect.not.stringMatching("up"), refused: NOT_ENCRYPTED });
    expect([b.inbound.size, b.refusals]).toEqual([0, []]);
  });

  it("is required even from a peer that holds the key", async () => {
    const a = await member({ number: 1, keys: ring(1) });
    const raw = await RawPeer.dial(a);
    raw.ws.send(new LinkProof(ring(1), true, null).question());
    expect(await raw.closed).toEqual({ code: CLOSE.unproven, reason: NOT_ENCRYPTED });
    expect(raw.frames).toEqual([]);
  });
});

describe("a proof of random bytes", () => {
  it("is refused without an error, and never accepted", async () => {
    const nonce = new Uint8Array(32).fill(5);
    const channel = new Uint8Array(32).fill(6);
    const question = new LinkProof(ring(1), true, channel, nonce).question();
    const answering = (): LinkProof => new LinkProof(ring(1), false, channel, nonce);
    const first = answering().take(question);
    if ("fault" in first || first.send === null) throw new Error("no answer");
    const answer = first.send;
    const mangled = (frame: Uint8Array): fc.Arbitrary<Uint8Array> =>
      fc
        .tuple(fc.nat(frame.length - 1), fc.integer({ min: 1, max: 255 }))
        .map(([at, flip]) => frame.map((byte, index) => (index === at ? byte ^ flip : byte)));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 2_000 }), mangled(answer)), (frame) => {
        expect(new LinkProof(ring(1), true, channel, nonce).take(frame)).toHaveProperty("fault");
      }),
    );
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 2_000 }), mangled(question)), (frame) => {
        const step = answering().take(frame);
        expect("fault" in step || !step.proven).toBe(true);
      }),
    );
  });
});
