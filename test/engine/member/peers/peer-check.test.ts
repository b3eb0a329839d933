import { expect, it } from "vitest";
import type { PeerMessage } from "../../../../src/engine/member/peers/peer-messages.ts";
import { slot } from "../../../../src/paxos/ids.ts";
import type { SnapshotHandle } from "../../../../src/paxos/records.ts";
import { COMMANDS } from "../../../../src/store/command-table.ts";
import { encodeOwner, NOBODY } from "../../../../src/store/owners/owner.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../../../src/store/etcd-users/etcd-principal.ts";
import { DEFAULT_LIMITS } from "../../../../src/engine/transport/limits.ts";
import { snapshotHandle } from "../../../paxos/lone-core.ts";
import { LEADER, LoneMember } from "../lone-member.ts";

async function isRefused(message: PeerMessage): Promise<boolean> {
  const lone = new LoneMember();
  let refused = false;
  lone.brokeRules = () => (refused = true);
  await lone.receive(message);
  return refused;
}

const forward = (command: Uint8Array): PeerMessage => ({ type: "forward", id: 1, commands: [command] });

it.each(Object.entries(COMMANDS))(
  "a peer may forward %s unless only a leader makes it",
  async (_, { code, sender }) => {
    const plain = Uint8Array.of(code);
    for (const command of [plain, withEtcdPrincipal(ANONYMOUS, plain), Buffer.concat([encodeOwner(NOBODY), plain])])
      expect(await isRefused(forward(command))).toBe(sender === "leader");
  },
);

it("a peer may not forward a command that fits in its own message, but not in an accept", async () => {
  expect(await isRefused(forward(new Uint8Array(DEFAULT_LIMITS.messageBytes - 20)))).toBe(true);
});

it("a peer may not announce a log time that leaves no room for deadlines", async () => {
  const ballot = { round: 1, memberId: LEADER };
  expect(await isRefused({ type: "time", timeMs: Number.MAX_SAFE_INTEGER, ballot })).toBe(true);
});

it.each<[string, Partial<SnapshotHandle>, boolean]>([
  ["this cluster", {}, false],
  ["another cluster", { cluster: "d".repeat(32) }, true],
  ["a cluster without voters", { configuration: { voters: [], learners: [], removed: [] } }, true],
  ["an absurd slot", { slot: slot(2 ** 52) }, true],
])("a member checks a snapshot of %s before it stores any part", async (_, changes, refused) => {
  const handle = { ...snapshotHandle(10), ...changes };
  expect(await isRefused({ type: "snapshotChunk", handle, size: 1, offset: 0, bytes: Uint8Array.of(1) })).toBe(refused);
});
