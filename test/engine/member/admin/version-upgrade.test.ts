import { describe, expect, it } from "vitest";
import { VersionUpgrade } from "../../../../src/engine/member/admin/version-upgrade.ts";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import { MemberStatus } from "../../../../src/engine/member/status.ts";
import { tooNewError, type WriteAdmission } from "../../../../src/engine/member/writes/write-admission.ts";
import type { MemberId } from "../../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { decodeCommand } from "../../../../src/store/commands.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { fake } from "../fake.ts";
import type { Context } from "../../../../src/engine/member/context.ts";

const A = memberIdOf(1);
const B = memberIdOf(2);
const C = memberIdOf(3);

/** The leader of three members, whose state and directory have version 1. */
class Leader {
  leads = true;
  stateVersion = 1;
  directoryVersion = 1;
  /** The newest version that each peer understands; absent without a link. */
  readonly understood = new Map<MemberId, number>([
    [B, 2],
    [C, 2],
  ]);
  peers = [B, C];
  readonly sent: [MemberId, PeerMessage][] = [];
  readonly proposed: number[] = [];
  readonly warnings: unknown[] = [];
  diskError: Error | null = null;
  endProposal: () => void = () => {};
  readonly context = fake<Context>(() => ({
    newestVersion: 2,
    status: new MemberStatus(),
    core: { leads: this.leads },
    others: this.peers.map((id, index) => ({ id, name: `m${index + 2}`, address: "" })),
    peers: { versionOf: (peer) => this.understood.get(peer) ?? null, send: (...sent) => this.sent.push(sent) > 0 },
    machine: STORE,
    state: { version: this.stateVersion, logTimeMs: 60_000 },
    clock: { nowMs: () => 0 },
    parts: {
      observer: { warning: (_, error) => this.warnings.push(error) },
      storage: {
        stateVersion: this.directoryVersion,
        allowVersion: async (version) => {
          if (this.diskError !== null) throw this.diskError;
          this.directoryVersion = version;
        },
      },
    },
  }));
  readonly writes = {
    expectsUpgrade: () => false,
    submitAsLeader: (bytes, done) => {
      const command = decodeCommand(bytes);
      if (command.type === "upgradeStateVersion") this.proposed.push(command.version);
      this.endProposal = done as () => void;
    },
  } as WriteAdmission;
  readonly upgrade = new VersionUpgrade(this.context, this.writes);

  /** One step, and the writes to the directory that it starts. */
  async advance(): Promise<void> {
    this.upgrade.advance();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const admit = (to: MemberId): [MemberId, PeerMessage] => [to, { type: "allowVersion", version: 2 }];

describe("the leader", () => {
  it("raises the state after every member has locked out older releases", async () => {
    const leader = new Leader();
    await leader.advance();
    expect([leader.directoryVersion, leader.proposed]).toEqual([2, []]);
    expect(leader.sent).toContainEqual(admit(B));
    leader.upgrade.answered(B, 2);
    expect(leader.proposed).toEqual([]);
    leader.upgrade.answered(C, 2);
    expect(leader.proposed).toEqual([2]);
  });

  it.each<[string, (leader: Leader) => void]>([
    ["a member does not understand the next version", ({ understood }) => understood.set(C, 1)],
    ["a member has no link", ({ understood }) => understood.delete(C)],
    ["it leads no longer", (leader) => (leader.leads = false)],
  ])("changes nothing while %s", async (_, prepare) => {
    const leader = new Leader();
    prepare(leader);
    await leader.advance();
    expect([leader.sent, leader.directoryVersion, leader.proposed]).toEqual([[], 1, []]);
  });

  it("lets writes wait for the upgrade only if no member prevents it", () => {
    const leader = new Leader();
    expect(leader.writes.expectsUpgrade()).toBe(true);
    leader.understood.set(C, 1);
    expect(leader.writes.expectsUpgrade()).toBe(false);
    leader.understood.delete(C);
    expect(leader.writes.expectsUpgrade()).toBe(false);
  });

  it("asks a member again when it comes back, perhaps with another directory", async () => {
    const leader = new Leader();
    await leader.advance();
    leader.upgrade.answered(B, 2);
    leader.upgrade.linkClosed(B);
    leader.upgrade.answered(C, 2);
    expect(leader.proposed).toEqual([]);
    leader.upgrade.answered(B, 2);
    expect(leader.proposed).toEqual([2]);
  });

  it("proposes again only after the last proposal has ended", async () => {
    const leader = new Leader();
    await leader.advance();
    for (const peer of [B, C]) leader.upgrade.answered(peer, 2);
    await leader.advance();
    expect(leader.proposed).toEqual([2]);
    leader.endProposal();
    await leader.advance();
    expect(leader.proposed).toEqual([2, 2]);
  });

  it("asks a member that joins after the raise, but does not raise again", async () => {
    const leader = new Leader();
    leader.stateVersion = leader.directoryVersion = 2;
    for (const peer of [B, C]) leader.upgrade.answered(peer, 2);
    const D = memberIdOf(4);
    leader.peers.push(D);
    leader.understood.set(D, 2);
    await leader.advance();
    expect([leader.sent, leader.proposed]).toEqual([[admit(D)], []]);
  });

  it("does not raise the state while its own directory cannot be written", async () => {
    const leader = new Leader();
    leader.diskError = new Error("no space");
    await leader.advance();
    for (const peer of [B, C]) leader.upgrade.answered(peer, 2);
    expect([leader.proposed, leader.warnings]).toEqual([[], [leader.diskError]]);
    leader.diskError = null;
    await leader.advance();
    expect(leader.proposed).toEqual([2]);
  });

  it("names the members to wait for", () => {
    const leader = new Leader();
    leader.understood.set(B, 1);
    leader.understood.delete(C);
    expect(tooNewError(leader.context)).toMatchObject({
      code: "SYNOD_ERR_UPDATING",
      message: expect.stringContaining("Waiting for m2, m3") as string,
    });
  });
});

describe("a member that is asked to lock out older releases", () => {
  it("answers once that is durable", async () => {
    const member = new Leader();
    member.leads = false;
    member.upgrade.asked(A, 2);
    expect(member.sent).toEqual([]);
    await new Promise((resolve) => setImmediate(resolve));
    expect([member.directoryVersion, member.sent]).toEqual([2, [[A, { type: "versionAllowed", version: 2 }]]]);
  });

  it("does nothing for a version that it does not know", async () => {
    const member = new Leader();
    member.upgrade.asked(A, 3);
    await new Promise((resolve) => setImmediate(resolve));
    expect([member.directoryVersion, member.sent]).toEqual([1, []]);
  });
});
