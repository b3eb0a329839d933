import { expect, test } from "vitest";
import type { StateTables } from "../../src/store/all-tables.ts";
import { NO_WATERMARK } from "../../src/store/archive-table.ts";
import { type Command, encodeCommand } from "../../src/store/commands.ts";
import { withEtcdPrincipal } from "../../src/store/etcd-users/etcd-principal.ts";
import type { StoreState } from "../../src/store/store-state.ts";
import { bytesOfSnapshot, contents, Machine, put, restore, withKey } from "./helpers.ts";

const NOW_MS = Date.UTC(2030, 0);

/** The state of a cluster that has used every table, and has had many leaders. */
function oldCluster(): Machine {
  const machine = new Machine();
  const entry = { etcdId: "1".repeat(16), memberId: null, autoPromote: false, peerUrls: [], clientUrls: [] };
  for (const change of [
    { kind: "requireRoot", passwordHash: "hash" },
    { kind: "logIn", tokenHash: "token", expiresAtMs: 2 * NOW_MS },
  ] as const) {
    const root = { user: "root", revision: machine.state.users.revision };
    machine.apply(withEtcdPrincipal(root, encodeCommand({ type: "changeUsers", change })));
  }
  for (const command of [
    { type: "timestamp", wallMs: NOW_MS - 1 },
    { type: "advanceTime", timeMs: 1_000, ballot: new Uint8Array(23).fill(9) },
    { type: "openSession" },
    { type: "setForkAlarm", fork: { id: "1".repeat(32), name: "a" }, raised: true },
    { type: "setAlarm", alarm: { kind: "NOSPACE", member: 1n }, raised: true },
    { type: "swapAttributes", attributes: { version: 1, entries: [entry] } },
    { type: "setArchiveWatermark", watermark: { ...NO_WATERMARK, name: "archive", version: 1 } },
  ] satisfies Command[])
    machine.apply(encodeCommand(command));
  machine.apply(put("key", "value", withKey("once")));
  machine.grant(7n, 10_000);
  machine.run({ then: [{ put: "lock", value: "held", lease: 7n }] });
  return machine;
}

const reloaded = (state: StoreState): StoreState => restore(bytesOfSnapshot(state.snapshot()));

function newCluster(): Machine {
  const machine = oldCluster();
  machine.state.beginNewCluster(NOW_MS);
  machine.state = reloaded(machine.state);
  return machine;
}

type Part = keyof StateTables | keyof StoreState["position"] | "sessions" | "forks";

/** The compiler asks for a row when the state gets another table or field. */
const PARTS: Record<Part, ["keeps" | "forgets" | "sets", (state: StoreState) => unknown]> = {
  slot: ["keeps", (state) => state.slot],
  version: ["keeps", (state) => state.version],
  checksum: ["keeps", (state) => state.checksum],
  logTimeMs: ["keeps", (state) => state.logTimeMs],
  keys: ["keeps", contents],
  idempotencyKeys: ["keeps", (state) => state.counts.idempotencyKeys],
  leases: ["keeps", (state) => state.counts.leases],
  leasedKeys: ["keeps", (state) => state.counts.leasedKeys],
  users: ["keeps", (state) => [state.users.enabled, state.users.revision]],
  loggedAtMs: ["sets", (state) => state.loggedAtMs],
  timeBallot: ["forgets", (state) => [...state.position.timeBallot]],
  sessions: ["forgets", (state) => [state.sessions.size, state.sessions.bytes]],
  forks: ["forgets", (state) => state.forks],
  tokens: ["forgets", (state) => state.tokens.get("token")],
  alarms: ["forgets", (state) => state.alarms],
  attributes: ["forgets", (state) => state.attributes.entries],
  archive: ["forgets", (state) => state.archive.watermarks],
};

test.each(Object.entries(PARTS).map(([part, [fate, read]]) => [fate, part, read] as const))(
  "a new cluster %s the %s, which a snapshot keeps",
  (fate, part, read) => {
    const [old, empty] = [read(oldCluster().state), read(new Machine().state)];
    // The store has only one version.
    if (part !== "version") expect(old).not.toEqual(empty);
    expect(read(reloaded(oldCluster().state))).toEqual(old);
    expect(read(newCluster().state)).toEqual({ keeps: old, forgets: empty, sets: NOW_MS }[fate]);
  },
);

test("the rows cover all tables and fields", () => {
  const { tables, position } = new Machine().state;
  expect(Object.keys(PARTS)).toHaveLength(tables.length + Object.keys(position).length);
});

test("the first leader of a new cluster ends leases, although the old cluster had higher ballots", () => {
  const [old, next] = [oldCluster(), newCluster()];
  for (const machine of [old, next]) machine.advanceTo(11_001);
  expect([old.text("lock"), next.text("lock")]).toEqual(["held", null]);
});
