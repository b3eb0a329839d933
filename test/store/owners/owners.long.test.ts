import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { COMMANDS, isClientCommand, isSafeToRetry, needsLogTime } from "../../../src/store/command-table.ts";
import { encodeCommand, NO_RETRY, validateCommand } from "../../../src/store/commands.ts";
import { growsState } from "../../../src/store/commands-that-grow.ts";
import { keyFromText } from "../../../src/store/key.ts";
import { encodeOwner, NOBODY, type Owner, OWNER_CODE } from "../../../src/store/owners/owner.ts";
import { ANONYMOUS, withEtcdPrincipal } from "../../../src/store/etcd-users/etcd-principal.ts";
import { command as anyCommand } from "../arbitraries.ts";
import { bytesOfSnapshot, del, inSession, listKeys, Machine, put, restore, transaction, withKey } from "../helpers.ts";

const ANNA: Owner = { ...NOBODY, name: "anna", confined: true };
const BEN: Owner = { ...NOBODY, name: "ben", confined: true };
const ADMIN: Owner = { ...NOBODY, name: "admin" };
const OPEN = encodeCommand({ type: "openSession" });

const as = (owner: Owner, command: Uint8Array): Uint8Array => Buffer.concat([encodeOwner(owner), command]);
const grant = (id: bigint): Uint8Array =>
  encodeCommand({ type: "grantLease", id, ttlMs: 5_000, nonce: 1, retry: NO_RETRY });
const refusal = (code: string): object => ({ type: "refused", code });

function restart(machine: Machine): void {
  machine.state = restore(bytesOfSnapshot(machine.state.snapshot()), 1_000, machine.state.limits);
}

describe("a lease", () => {
  const USES = {
    renew: encodeCommand({ type: "renewLease", id: 7n }),
    revoke: encodeCommand({ type: "revokeLease", id: 7n, retry: NO_RETRY }),
    "attach a key to": transaction({ then: [{ put: "a", value: "", lease: 7n }] }),
  };

  it.each(Object.entries(USES))("lets only its owner and writers of all keys %s it", (_, use) => {
    for (const port of [use, withEtcdPrincipal(ANONYMOUS, use)]) {
      for (const allowed of [ANNA, ADMIN]) {
        const machine = new Machine();
        machine.apply(as(ANNA, grant(7n)));
        restart(machine);
        expect(machine.apply(as(BEN, port))).toMatchObject(refusal("SYNOD_ERR_FORBIDDEN"));
        expect(machine.apply(as(allowed, port)).type).not.toBe("refused");
      }
    }
  });

  it("counts toward the limit of its owner until it ends", () => {
    const machine = new Machine();
    const limited = { ...ANNA, maxLeases: 1 };
    machine.apply(as(limited, grant(1n)));
    restart(machine);
    expect(machine.apply(as(limited, grant(2n)))).toMatchObject(refusal("SYNOD_ERR_QUOTA"));
    expect(machine.apply(as({ ...BEN, maxLeases: 1 }, grant(2n))).type).toBe("leaseGranted");
    machine.advanceTo(6_000);
    expect(machine.apply(as(limited, grant(3n))).type).toBe("leaseGranted");
  });
});

describe("a session", () => {
  it("cannot be used or closed by another confined client", () => {
    const machine = new Machine();
    machine.apply(as(ANNA, OPEN));
    restart(machine);
    machine.apply(as(BEN, encodeCommand({ type: "closeSession", session: 1 })));
    expect(machine.apply(as(BEN, put("a", "", inSession(1, 1))))).toMatchObject(refusal("SYNOD_ERR_SESSION_EXPIRED"));
    expect(machine.apply(as(ANNA, put("a", "", inSession(1, 1)))).type).toBe("written");
  });

  it("of the member serves a confined client of the etcd port", () => {
    const machine = new Machine();
    const write = withEtcdPrincipal(ANONYMOUS, put("a", "", inSession(machine.openSession(), 1)));
    expect(machine.apply(as(ANNA, write)).type).toBe("written");
  });

  it.each([{ maxSessions: 4 }, { sessionWindow: 2, maxSessionResults: 4 }])(
    "survives the flood of another client: %j",
    (limits) => {
      const machine = new Machine(limits);
      machine.apply(as(ANNA, OPEN));
      const write = as(ANNA, put("a", "", inSession(1, 1)));
      const first = machine.apply(write);
      for (let session = 2; session < 20; session++) {
        machine.apply(as(BEN, OPEN));
        machine.apply(as(BEN, put("b", "", inSession(session, 1))));
        if (session === 10) restart(machine);
      }
      expect(machine.state.counts.sessions).toBe(limits.maxSessions ?? 19);
      expect(machine.apply(write)).toEqual(first);
    },
  );
});

it("a client whose only session holds most does not end the sessions of others", () => {
  const machine = new Machine({ sessionWindow: 4, maxSessionResults: 4 });
  for (const owner of [ANNA, BEN]) machine.apply(as(owner, OPEN));
  const write = as(ANNA, put("a", "", inSession(1, 1)));
  const first = machine.apply(write);
  for (const sequence of [1, 2, 3, 4]) machine.apply(as(BEN, put("b", "", inSession(2, sequence))));
  expect(machine.apply(write)).toEqual(first);
});

describe("an idempotency key", () => {
  it("means nothing to other owners, also after a restart", () => {
    const machine = new Machine();
    const write = put("a", "", withKey("k"));
    const writes = [write, ...[ANNA, BEN, ADMIN].map((owner) => as(owner, write))];
    const results = writes.map((each) => machine.apply(each));
    expect(results).toMatchObject([{ revision: 2 }, { revision: 3 }, { revision: 4 }, { revision: 5 }]);
    restart(machine);
    expect(writes.map((each) => machine.apply(each))).toEqual(results);
  });

  it("survives the floods of others, whenever a member restarts", async () => {
    const anyWrite = fc.record({
      owner: fc.constantFrom(NOBODY, BEN, ADMIN),
      steps: fc.nat(7),
      restarts: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(anyWrite, { maxLength: 40, size: "max" }), (flood) => {
        const [running, restarted] = [new Machine({ maxIdempotencyKeys: 8 }), new Machine({ maxIdempotencyKeys: 8 })];
        const apply = (command: Uint8Array): unknown => [running, restarted].map((machine) => machine.apply(command));
        const writes = ["1", "2"].map((key) => as(ANNA, put("a", "", withKey(key))));
        const results = writes.map(apply);
        flood.forEach(({ owner, steps, restarts }, index) => {
          const then = Array.from({ length: steps }, () => ({ delete: "b" }));
          apply(as(owner, transaction({ then }, withKey(`${index}`))));
          if (restarts) restart(restarted);
          expect(running.state.counts.idempotencyKeys).toBeLessThanOrEqual(8);
        });
        expect(writes.map(apply)).toEqual(results);
        expect(bytesOfSnapshot(restarted.state.snapshot())).toEqual(bytesOfSnapshot(running.state.snapshot()));
      }),
    );
  });
});

describe("a quota of bytes", () => {
  const MAX_BYTES = 300;
  const limited: Owner = { ...ANNA, quotas: [{ prefix: keyFromText("q/"), maxBytes: MAX_BYTES }] };
  const anyStep = fc.record({
    does: fc.constantFrom("put", "put in a transaction", "delete", "delete all", "put as another", "restart"),
    key: fc.constantFrom("q/a", "q/b", "q/c", "q", "r/a"),
    bytes: fc.nat(150),
  });

  function sizeOf(machine: Machine, key = "q/"): number {
    return listKeys(machine.state, key).items.reduce((sum, item) => sum + 64 + item.key.length + item.value.length, 0);
  }

  it("refuses exactly the puts that make its prefix larger than allowed, whoever wrote the other keys", async () => {
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 40, size: "max" }), (steps) => {
        const machine = new Machine();
        for (const { does, key, bytes } of steps) {
          const value = "x".repeat(bytes);
          if (does === "restart") restart(machine);
          else if (does === "delete") machine.apply(as(limited, del(key)));
          else if (does === "delete all") machine.run({ then: [{ delete: { prefix: "q/" } }] });
          else if (does === "put as another") machine.apply(put(key, value));
          else {
            const growth = key.startsWith("q/") ? 64 + key.length + bytes - sizeOf(machine, key) : 0;
            const exceeds = growth > 0 && sizeOf(machine) + growth > MAX_BYTES;
            const { revision } = machine.state;
            const result = machine.apply(
              as(limited, does === "put" ? put(key, value) : transaction({ then: [{ put: key, value }] })),
            );
            expect(result.type === "refused" ? result.code : null).toBe(exceeds ? "SYNOD_ERR_QUOTA" : null);
            expect(machine.state.revision).toBe(exceeds ? revision : revision + 1);
          }
        }
      }),
    );
  });

  it("adds up the puts of a transaction, and the keys of a large prefix", () => {
    const machine = new Machine();
    for (let index = 100; index < 1_000; index++) machine.apply(put(`q/${index}`, ""));
    const owner = { ...ANNA, quotas: [{ prefix: keyFromText("q/"), maxBytes: sizeOf(machine) + 100 }] };
    const puts = (...keys: string[]): Uint8Array =>
      as(owner, transaction({ then: keys.map((key) => ({ put: key, value: "" })) }));
    expect(machine.apply(puts("q/a", "q/b"))).toMatchObject(refusal("SYNOD_ERR_QUOTA"));
    expect(machine.apply(puts("q/a")).type).toBe("transaction");
  });

  it("lets a transaction rename a key, and counts a repeated delete once", () => {
    const machine = new Machine();
    machine.apply(put("q/a", "x".repeat(200)));
    const rename = (bytes: number): Uint8Array =>
      as(
        limited,
        transaction({ then: [{ delete: "q/a" }, { delete: "q/a" }, { put: "q/b", value: "x".repeat(bytes) }] }),
      );
    expect(machine.apply(rename(MAX_BYTES))).toMatchObject(refusal("SYNOD_ERR_QUOTA"));
    expect(machine.apply(rename(200)).type).toBe("transaction");
  });

  it("does not refuse the retry of a put that it has allowed", () => {
    const machine = new Machine();
    const write = as(limited, put("q/a", "", withKey("k")));
    const first = machine.apply(write);
    machine.apply(del("q/a"));
    machine.apply(put("q/b", "x".repeat(MAX_BYTES)));
    expect(machine.apply(write)).toEqual(first);
  });
});

describe("the owner of a command", () => {
  it("changes none of its traits, and cannot come from a client", async () => {
    await fc.assert(
      fc.property(anyCommand, (command) => {
        const plain = encodeCommand(command);
        for (const trait of [isSafeToRetry, needsLogTime, growsState]) {
          expect(trait(as(ANNA, plain))).toBe(trait(plain));
          expect(trait(as(ANNA, withEtcdPrincipal(ANONYMOUS, plain)))).toBe(trait(plain));
        }
        expect(isClientCommand(as(ADMIN, plain))).toBe(false);
        expect(() => validateCommand(as(ADMIN, plain))).toThrow(/malformed/);
      }),
    );
    expect(Object.values(COMMANDS).map(({ code }) => code)).not.toContain(OWNER_CODE);
  });

  it("is refused if it is cut short, with the same checksum after a restart", () => {
    const whole = as(ANNA, OPEN);
    for (let length = 1; length < whole.length; length++) {
      const [running, restarted] = [new Machine(), new Machine()];
      for (const machine of [running, restarted]) machine.apply(put("a", ""));
      restart(restarted);
      for (const machine of [running, restarted])
        expect(machine.apply(whole.subarray(0, length))).toMatchObject(refusal("SYNOD_ERR_BAD_REQUEST"));
      expect(restarted.state.checksum).toBe(running.state.checksum);
    }
  });
});
