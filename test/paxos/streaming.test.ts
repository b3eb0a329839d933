import { describe, expect, it } from "vitest";
import { slot } from "../../src/paxos/ids.ts";
import type { Limits } from "../../src/paxos/interface.ts";
import { memberIdOf } from "../../src/simulation/scenario/names.ts";
import { ballot, commands, LoneCore } from "./lone-core.ts";

const LEADER = ballot(5, 2);
const VALUE_BYTES = commands("x").length;

const accept = (firstSlot: number, count: number, chosenThrough: number) =>
  ({
    type: "accept",
    ballot: LEADER,
    firstSlot: slot(firstSlot),
    values: Array.from({ length: count }, () => commands("x")),
    chosenThrough: slot(chosenThrough),
  }) as const;
const chosen = (fromSlot: number, count: number) =>
  ({
    type: "chosenEntries",
    promised: LEADER,
    fromSlot: slot(fromSlot),
    values: accept(0, count, 0).values,
    chosenThrough: slot(9),
  }) as const;
const catchUp = (fromSlot: number, gap = false) => ({ type: "catchUp", fromSlot: slot(fromSlot), gap }) as const;

/** The slots of all values that were sent to member 3 since the last call, in any kind of message. */
function takeSent(core: LoneCore): number[] {
  const slots = core.sent.splice(0).flatMap(({ to, message }) => {
    if (to !== memberIdOf(3) || !("values" in message)) return [];
    const first = message.type === "accept" ? message.firstSlot : message.fromSlot;
    return message.values.map((_, index) => first + index);
  });
  // The helpers of `LoneCore` answer the latest heartbeat.
  core.pass(80).answerHeartbeat([2]);
  return slots;
}

/** Proposes one value, and lets member 2 choose it. */
function write(core: LoneCore): LoneCore {
  const id = core.core.status().lastSlot;
  return core.propose(id, "x").acknowledge(id + 1);
}

describe("a leader whose accepts are not acknowledged", () => {
  it("only probes, less and less often, and sends them again once the member reports a gap", () => {
    const core = write(new LoneCore().serve([2, 3])).passInContact(3_500);
    const [, ...accepts] = core.all("accept", 3);
    expect(accepts.map(({ firstSlot, values }) => [firstSlot, values.length])).toEqual([
      [2, 1],
      ...Array.from({ length: 4 }, () => [3, 0]),
    ]);
    const gap = { type: "acceptGap", ballot: core.core.ballot, expected: slot(2) } as const;
    takeSent(core);
    expect(takeSent(core.receive(3, gap).receive(3, gap))).toEqual([2]);
    expect(takeSent(core.passInContact(3_500).receive(3, gap))).toEqual([2]);
  });

  it("sends new entries after a gap report, although the lost ones have left its memory", () => {
    const core = new LoneCore({ limits: { maxChosenBytes: 0, maxInflightBytes: 1 } }).serve([2, 3]);
    write(write(write(core))).receive(3, { type: "acceptGap", ballot: core.core.ballot, expected: slot(2) });
    expect(core.propose(9, "y").proposed(3).at(-1)).toBe("5=y");
  });

  it("goes on after a late gap report for slots that are acknowledged by now", () => {
    const core = new LoneCore({ size: 5, limits: { maxInflightBytes: 1 } }).serve([2, 3]);
    core
      .propose(1, "a")
      .acknowledge(2, [3])
      .receive(3, { type: "acceptGap", ballot: core.core.ballot, expected: slot(2) });
    expect(core.acknowledge(2, [3]).propose(2, "b").proposed(3).at(-1)).toBe("3=b");
  });

  it("does not also send them as chosen entries, unless the member reports a gap", () => {
    const core = write(write(new LoneCore().serve([2, 3]))).passInContact(80);
    takeSent(core);
    expect(core.receive(3, catchUp(2)).last("chosenEntries")).toMatchObject({ fromSlot: 4, values: [] });
    expect(takeSent(core.receive(3, catchUp(2, true)))).toEqual([2, 3]);
  });
});

describe("a follower", () => {
  it("answers a probe with an acknowledgement or a gap, and an announcement with nothing", () => {
    const core = new LoneCore().receive(2, accept(1, 2, 0));
    core.sent.length = 0;
    core
      .receive(2, accept(3, 0, 0))
      .receive(2, accept(4, 0, 0))
      .receive(2, accept(3, 0, 2));
    expect(core.sent.map(({ message }) => message)).toMatchObject([
      { type: "accepted", through: 2 },
      { type: "acceptGap", expected: 3 },
    ]);
  });

  it("applies an accept at once if the heartbeat that calls it chosen has overtaken it", () => {
    const core = new LoneCore().receive(2, { type: "heartbeat", ballot: LEADER, nonce: 1, chosenThrough: slot(2) });
    expect(core.receive(2, accept(1, 3, 0)).core.status().chosenThrough).toBe(2);
  });

  it("reports a gap in the chosen entries once, and again only after a timeout", () => {
    const core = new LoneCore().receive(2, chosen(1, 1)).receive(2, chosen(3, 1)).receive(2, chosen(4, 1));
    core.pass(200).receive(2, chosen(5, 0));
    expect(core.all("catchUp")).toEqual([catchUp(2), catchUp(2, true), catchUp(2), catchUp(2, true)]);
  });

  it("does not report a gap again while the entries behind it are still arriving", () => {
    const core = new LoneCore().receive(2, chosen(1, 1));
    for (let next = 3; next <= 8; next++) core.receive(2, chosen(next, 1)).pass(100);
    expect(core.all("catchUp").filter(({ gap }) => gap)).toHaveLength(1);
  });

  it("fetches nothing while it has a window of entries left to apply", () => {
    const core = new LoneCore({ limits: { maxInflightBytes: 100 } }).input({ type: "unapplied", bytes: 101 });
    expect(core.receive(2, chosen(1, 1)).pass(200).all("catchUp")).toEqual([]);
    expect(core.input({ type: "unapplied", bytes: 100 }).all("catchUp")).toEqual([catchUp(2)]);
  });
});

describe("a stream of chosen entries", () => {
  const limits = { maxMessageBytes: 1, maxInflightBytes: 3 * VALUE_BYTES };
  const start = (): LoneCore => new LoneCore({ limits }).receive(2, accept(1, 9, 9)).receive(3, catchUp(1));
  const slots = (core: LoneCore): string =>
    core
      .all("chosenEntries", 3)
      .map(({ fromSlot, values }) => (values.length > 0 ? fromSlot : `(${fromSlot})`))
      .join(" ");

  it("fills its window, and moves it with each request", () => {
    expect(slots(start().receive(3, catchUp(3)))).toBe("1 2 3 4 5");
  });

  it("answers a repeated request with an empty message", () => {
    expect(slots(start().receive(3, catchUp(1)))).toBe("1 2 3 (4)");
  });

  it("starts again after a gap, and on a new link", () => {
    expect(slots(start().receive(3, catchUp(2, true)))).toBe("1 2 3 2 3 4");
    const linked = start().input({ type: "linkUp", peer: memberIdOf(3) });
    expect(slots(linked.receive(3, catchUp(1)))).toBe("1 2 3 1 2 3");
  });
});

describe("a leader with a member that lacks old entries", () => {
  /** Member 3 lacks slots 2 and 3, and has acknowledged slot 4. */
  function start(limits: Partial<Limits> = {}): LoneCore {
    const core = new LoneCore({ limits: { maxChosenBytes: 0, ...limits } }).serve([2, 3]);
    write(write(core.input({ type: "linkDown", peer: memberIdOf(3) })));
    write(core.input({ type: "linkUp", peer: memberIdOf(3) }).answerHeartbeat([3], 1));
    return core.receive(3, { type: "accepted", ballot: core.core.ballot, from: slot(4), through: slot(4) });
  }
  const FULL = { maxAheadBytes: VALUE_BYTES };
  const TO_ANY = { type: "transferLeadership", target: null } as const;

  it("wants the log above the member's last slot, while the member is linked and lags", () => {
    expect(start().core.laggingThrough).toBe(1);
    expect(start().answerHeartbeat([3], 4).core.laggingThrough).toBeNull();
    expect(start().input({ type: "linkDown", peer: memberIdOf(3) }).core.laggingThrough).toBeNull();
  });

  it("wants no log for it while it is not live", () => {
    const sick = { type: "health", member: memberIdOf(3), live: false, behind: true } as const;
    expect(start().input(sick).core.laggingThrough).toBeNull();
  });

  it("sends it no more because another voter is far away", () => {
    const far = { type: "latency", member: memberIdOf(2), latency: { roundTripMs: 300, syncMs: 0 } } as const;
    const near = { type: "latency", member: memberIdOf(3), latency: { roundTripMs: 1, syncMs: 0 } } as const;
    expect(start(FULL).input(far).input(near).propose(9, "y").passInContact(320).proposed(3).at(-1)).toBe("4=x");
  });

  it("sends it only a few new entries until it has caught up", () => {
    const core = write(write(start(FULL)));
    expect(core.proposed(3)).toEqual(["1=barrier(1.1)", "4=x"]);
    expect(
      write(core.answerHeartbeat([3], 6))
        .proposed(3)
        .at(-1),
    ).toBe("7=x");
  });

  it("sends it more at once if the link to another voter closes", () => {
    const core = start(FULL).propose(9, "y");
    expect(core.proposed(3).at(-1)).toBe("4=x");
    expect(
      core
        .input({ type: "linkDown", peer: memberIdOf(2) })
        .proposed(3)
        .at(-1),
    ).toBe("5=y");
  });

  it("sends it more if another voter stops acknowledging, and does not wait again for the next slot", () => {
    const core = start(FULL).propose(9, "y").passInContact(240);
    expect(core.proposed(3).at(-1)).toBe("5=y");
    core.receive(3, { type: "accepted", ballot: core.core.ballot, from: slot(4), through: slot(5) });
    expect(core.propose(10, "z").proposed(3).at(-1)).toBe("6=z");
  });

  it("hands over to another voter, although that one has acknowledged less", () => {
    const core = start().propose(9, "y");
    core.receive(3, { type: "accepted", ballot: core.core.ballot, from: slot(4), through: slot(5) }).input(TO_ANY);
    expect(core.events.filter(({ type }) => type === "transferStarted")).toMatchObject([{ to: memberIdOf(2) }]);
  });

  it("holds back no write for a transfer to it", () => {
    const core = start().input({ type: "transferLeadership", target: memberIdOf(3) });
    expect(core.propose(9, "y").proposed(2).at(-1)).toBe("5=y");
  });

  it("does not ask it to take over while it has much left to apply", () => {
    const health = (behind: boolean) => ({ type: "health", member: memberIdOf(3), live: true, behind }) as const;
    const core = start().answerHeartbeat([3], 4).input(health(true));
    expect(core.input({ type: "transferLeadership", target: memberIdOf(3) }).all("transferLeadership")).toEqual([]);
    expect(core.input(health(false)).all("transferLeadership", 3)).toHaveLength(1);
  });

  it("asks it to take over only once it lacks nothing", () => {
    const core = start().input({ type: "transferLeadership", target: memberIdOf(3) });
    expect(core.all("transferLeadership")).toEqual([]);
    expect(core.answerHeartbeat([3], 4).all("transferLeadership", 3)).toHaveLength(1);
  });
});
