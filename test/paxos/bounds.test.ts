import { describe, expect, it } from "vitest";
import { ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { slot } from "../../src/paxos/ids.ts";
import { writeMessage } from "../../src/paxos/message-codec.ts";
import type { RecoveredEntry } from "../../src/paxos/records.ts";
import { ballot, commands, LoneCore, NOTHING } from "./lone-core.ts";

const KILOBYTE = "k".repeat(1_024);

describe("unchosen bytes", () => {
  it("are limited: above the limit a proposal is refused as busy", () => {
    const core = new LoneCore({ limits: { maxUnchosenBytes: 3_500 } }).serve();
    for (let id = 1; id <= 5; id++) core.propose(id, KILOBYTE);
    expect(core.failed).toEqual([
      { proposalId: 4, failure: "busy" },
      { proposalId: 5, failure: "busy" },
    ]);
    expect(core.core.status()).toMatchObject({ lastSlot: 4 });
  });

  it("no longer count once their slots are chosen", () => {
    const core = new LoneCore({ limits: { maxUnchosenBytes: 3_500 } }).serve();
    for (let id = 1; id <= 4; id++) core.propose(id, KILOBYTE);
    core.acknowledge(4).propose(6, KILOBYTE);
    expect(core.failed).toEqual([{ proposalId: 4, failure: "busy" }]);
    expect(core.core.status().unchosenBytes).toBeGreaterThan(1_024);
  });

  it("include proposals that wait for the barrier", () => {
    const core = new LoneCore({ limits: { maxUnchosenBytes: 2_500 } }).lead();
    for (let id = 1; id <= 3; id++) core.propose(id, KILOBYTE);
    expect(core.failed).toEqual([{ proposalId: 3, failure: "busy" }]);
  });

  it("never block a single large proposal to an idle leader", () => {
    const core = new LoneCore({ limits: { maxUnchosenBytes: 10 } }).serve().propose(1, KILOBYTE).acknowledge(2);
    expect(core.chosen.at(-1)).toMatchObject({ slot: 2, proposalId: 1 });
  });
});

describe("messages", () => {
  it("respect the limits on the size of a message and on bytes in flight to one peer", () => {
    const core = new LoneCore({ limits: { maxMessageBytes: 2_500, maxInflightBytes: 4_000 } }).serve();
    core.sent.length = 0;
    for (let id = 1; id <= 20; id++)
      core.core.step({ type: "propose", proposalId: id, commands: [new Uint8Array(1_000)] });
    core.settle();
    expect(core.all("accept", 2).map((message) => message.values.length)).toEqual([2, 2]);
    core.acknowledge(3);
    expect(core.all("accept", 2).map((message) => message.firstSlot)).toEqual([2, 4, 6]);
    expect(core.all("accept", 3)).toHaveLength(2);
  });

  it("split a long promise into parts, and the promise counts only with the last one", () => {
    const SLOTS = 1_000;
    const limits = { maxMessageBytes: 64 * 1_024 };
    const entries: RecoveredEntry[] = Array.from({ length: SLOTS }, (_, index) => {
      return { slot: slot(index + 1), ballot: ballot(1, 2), value: commands(KILOBYTE), learned: false };
    });
    const acceptor = new LoneCore({ limits, recovered: { ...NOTHING, promised: ballot(1, 2), entries } });
    // The candidate has an empty log, so it requests the acceptor's report part by part.
    const candidate = new LoneCore({ limits }).campaign();
    for (let parts = 0; candidate.core.status().role === "candidate"; parts++) {
      expect(parts).toBeLessThan(30);
      const prepare = candidate.last("prepare", 2);
      acceptor.receive(3, { ...prepare, ballot: ballot(7, 3) });
      const promise = acceptor.last("promise", 3);
      expect(writeMessage(new ByteWriter(), promise).length).toBeLessThan(limits.maxMessageBytes * 1.1);
      candidate.receive(2, { ...promise, ballot: prepare.ballot });
    }
    expect(acceptor.all("promise").length).toBeGreaterThan(10);
    expect(candidate.core.status()).toMatchObject({ role: "leader", lastSlot: SLOTS + 1 });
  });

  it("split a catch-up into parts, and each next part is requested at once", () => {
    const core = new LoneCore({ limits: { maxMessageBytes: 2_500 } });
    core.receive(2, { type: "heartbeat", ballot: ballot(1, 2), nonce: 1, chosenThrough: slot(9) }).pass(50);
    expect(core.last("catchUp")).toEqual({ type: "catchUp", fromSlot: 1, gap: false });
    const values = [commands("a"), commands("b")];
    core.receive(2, {
      type: "chosenEntries",
      promised: ZERO_BALLOT,
      fromSlot: slot(1),
      values,
      chosenThrough: slot(9),
    });
    expect(core.last("catchUp")).toEqual({ type: "catchUp", fromSlot: 3, gap: false });
    core.receive(3, { type: "catchUp", fromSlot: slot(1), gap: false });
    expect(core.last("chosenEntries")).toMatchObject({ fromSlot: 1, values });
  });
});
