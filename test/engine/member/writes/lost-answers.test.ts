import { describe, expect, it } from "vitest";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { COMMANDS, type CommandType } from "../../../../src/store/command-table.ts";
import { type Command, encodeCommand, NO_RETRY, type RetryToken } from "../../../../src/store/commands.ts";
import { keyFromText } from "../../../../src/store/key.ts";
import type { Result } from "../../../../src/store/results.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../../../src/store/etcd-users/etcd-principal.ts";
import { buildTransaction } from "../../../../src/api/transaction-request.ts";
import { contents, del, Machine, put, TIME_BALLOT } from "../../../store/helpers.ts";
import { WriteWorld } from "./write-world.ts";
import { NO_WATERMARK } from "../../../../src/store/archive-table.ts";

const [OLD_LEADER, NEW_LEADER] = [memberIdOf(1), memberIdOf(2)];
const key = keyFromText("a");

interface Case {
  command(retry: RetryToken): Command;
  /** Other clients act while the answer is lost. A second execution must be able to harm them. */
  meanwhile(machine: Machine): unknown;
}

const grantAgain = (machine: Machine): void => {
  machine.revoke(7n);
  machine.grant(7n, 10_000, 2);
  machine.run({ then: [{ put: "theirs", value: "1", lease: 7n }] });
};

/** The type makes sure that a new command gets a case. */
const CASES: Record<CommandType, Case> = {
  put: {
    command: (retry) => ({ type: "put", key, value: keyFromText("mine"), prevRevision: null, retry }),
    meanwhile: (machine) => machine.apply(put("a", "theirs")),
  },
  delete: {
    command: (retry) => ({ type: "delete", key, prevRevision: null, retry }),
    meanwhile: (machine) => machine.apply(put("a", "theirs")),
  },
  transaction: {
    command: (retry) => ({
      type: "transaction",
      transaction: buildTransaction({ then: [{ put: "a", value: "mine" }] }),
      retry,
    }),
    meanwhile: (machine) => machine.apply(del("a")),
  },
  grantLease: {
    command: (retry) => ({ type: "grantLease", id: 8n, ttlMs: 5_000, nonce: 1, retry }),
    meanwhile: (machine) => machine.grant(9n),
  },
  renewLease: { command: () => ({ type: "renewLease", id: 7n }), meanwhile: grantAgain },
  renewLeases: { command: () => ({ type: "renewLeases", ids: [7n] }), meanwhile: grantAgain },
  revokeLease: { command: (retry) => ({ type: "revokeLease", id: 7n, retry }), meanwhile: grantAgain },
  compact: {
    command: (retry) => ({ type: "compact", revision: 2, retry }),
    meanwhile: (machine) => machine.apply(encodeCommand({ type: "compact", revision: 3, retry: NO_RETRY })),
  },
  setAlarm: {
    command: () => ({ type: "setAlarm", alarm: { kind: "NOSPACE", member: 0n }, raised: true }),
    meanwhile: () => {},
  },
  setForkAlarm: {
    command: () => ({ type: "setForkAlarm", fork: { id: "a", name: "one" }, raised: true }),
    meanwhile: () => {},
  },
  openSession: { command: () => ({ type: "openSession" }), meanwhile: (machine) => machine.openSession() },
  closeSession: {
    command: () => ({ type: "closeSession", session: 1 }),
    meanwhile: (machine) => machine.openSession(),
  },
  timestamp: { command: () => ({ type: "timestamp", wallMs: 100 }), meanwhile: () => {} },
  advanceTime: {
    command: () => ({ type: "advanceTime", timeMs: 100, ballot: TIME_BALLOT }),
    meanwhile: (machine) => machine.advanceTo(200),
  },
  upgradeStateVersion: { command: () => ({ type: "upgradeStateVersion", version: 1 }), meanwhile: () => {} },
  setArchiveWatermark: {
    command: () => ({ type: "setArchiveWatermark", watermark: { ...NO_WATERMARK, name: "a", version: 1 } }),
    meanwhile: (machine) =>
      machine.apply(encodeCommand({ type: "setArchiveWatermark", watermark: { ...NO_WATERMARK, version: 2 } })),
  },
  swapAttributes: {
    command: () => ({ type: "swapAttributes", attributes: { version: 1, entries: [] } }),
    meanwhile: (machine) =>
      machine.apply(encodeCommand({ type: "swapAttributes", attributes: { version: 2, entries: [] } })),
  },
  changeUsers: {
    command: () => ({ type: "changeUsers", change: { kind: "addRole", role: "r" } }),
    meanwhile: (machine) =>
      machine.apply(
        withEtcdPrincipal(ANONYMOUS, encodeCommand({ type: "changeUsers", change: { kind: "deleteRole", role: "r" } })),
      ),
  },
};

const TOKENS: Record<RetryToken["kind"], RetryToken> = {
  none: NO_RETRY,
  key: { kind: "key", key: "once" },
  session: { kind: "session", session: 1, sequence: 1, acknowledged: 0 },
};

function observable({ state }: Machine): unknown {
  const { revision, compactRevision, logTimeMs, users, counts } = state;
  const leases = state.answer({ type: "leases" });
  return {
    keys: contents(state),
    leases,
    revision,
    compactRevision,
    logTimeMs,
    users: users.revision,
    attributes: state.attributes.version,
    watermarks: state.archive.watermarks,
    counts,
  };
}

describe.each(Object.keys(COMMANDS) as CommandType[])("a forwarded %s whose answer is lost", (type) => {
  const { repeatable, sender } = COMMANDS[type];
  const kinds = repeatable === "withToken" ? (["none", "key", "session"] as const) : (["none"] as const);

  it.each(kinds)("takes effect once, and its result is true or unknown (retry token: %s)", (kind) => {
    const machine = new Machine();
    machine.openSession();
    machine.grant(7n);
    for (const value of ["1", "2"]) machine.apply(put("a", value));
    const bytes = encodeCommand(CASES[type].command(TOKENS[kind]));
    const command = sender === "etcdPort" ? withEtcdPrincipal(ANONYMOUS, bytes) : bytes;

    const follower = new WriteWorld();
    const answers = follower.submit(command);
    follower.router.route();
    const truth = machine.apply(command);
    expect(truth.type).toBe(COMMANDS[type].result);
    CASES[type].meanwhile(machine);
    const before = observable(machine);

    follower.router.linkClosed(OLD_LEADER);
    follower.leader = NEW_LEADER;
    follower.router.route();
    for (const { id, commands } of follower.sent.slice(1))
      follower.forwarded(
        NEW_LEADER,
        id,
        commands.map((each) => machine.apply(each)),
      );

    expect(observable(machine)).toEqual(before);
    const isResent = repeatable === "always" || kind !== "none";
    const repeated: Result = truth.type === "transaction" ? { ...truth, repeated: true } : truth;
    expect(answers).toEqual([isResent ? repeated : "SYNOD_ERR_OUTCOME_UNKNOWN"]);
  });
});
