import { describe, expect, it } from "vitest";
import type { Service, WriteOutcome } from "../../../src/api/service.ts";
import { forVersion } from "../../../src/store/owners/author.ts";
import { type Authority, AuthorizedService } from "../../../src/server/gate/authorized-service.ts";
import { Permissions } from "../../../src/server/gate/permissions.ts";
import { type Command, encodeCommand, type RetryToken } from "../../../src/store/commands.ts";
import { Machine, put, withKey } from "../../store/helpers.ts";

const ONE_PREFIX = new Permissions([{ prefix: "a", may: "write" }]);
const KEY = Buffer.from("a");

function writerOf(machine: Machine, scope: string | null, permissions: Permissions): (command: Uint8Array) => unknown {
  const member: Pick<Service, "write"> = { write: (command, done) => done(machine.apply(forVersion(command, 1))) };
  const client = {
    scope,
    author: scope ?? "anonymous",
    flow: scope ?? "address:10.0.0.1",
    permissions,
    counters: { writes: 0, writtenBytes: 0 },
  } as Authority;
  const service = new AuthorizedService(member as Service, client);
  return (command) => {
    let outcome: WriteOutcome | undefined;
    service.write(command, (answer) => (outcome = answer));
    return outcome;
  };
}

describe.each([
  ["one prefix", ONE_PREFIX],
  ["all keys", Permissions.ALL_KEYS],
])("the idempotency key of a client that may write %s", (_, permissions) => {
  it.each([
    ["a client with a prefix", "token:ben", ONE_PREFIX],
    ["a writer of all keys", "token:ben", Permissions.ALL_KEYS],
    ["an unauthenticated client", null, Permissions.ALL_KEYS],
  ])("survives the flood of %s", (_, scope, theirs) => {
    const machine = new Machine({ maxIdempotencyKeys: 4 });
    const [anna, ben] = [writerOf(machine, "token:anna", permissions), writerOf(machine, scope, theirs)];
    const first = anna(put("a", "", withKey("0")));
    for (let key = 0; key < 10; key++)
      expect(ben(put("a", "b", withKey(String(key))))).toMatchObject(
        key < 3 ? { type: "written" } : { code: "SYNOD_ERR_BUSY" },
      );
    expect(anna(put("a", "", withKey("0")))).toEqual(first);
  });
});

const retry: RetryToken = { kind: "key", key: "k" };

it.each<Command>([
  { type: "put", key: KEY, value: KEY, prevRevision: null, retry },
  { type: "delete", key: KEY, prevRevision: null, retry },
  { type: "transaction", transaction: { compares: [], success: [], failure: [] }, retry },
  { type: "grantLease", id: 1n, ttlMs: 1_000, nonce: 1, retry },
  { type: "revokeLease", id: 1n, retry },
  { type: "compact", revision: 1, retry },
])("the idempotency key of a $type belongs to its principal", (command) => {
  const machine = new Machine();
  for (const scope of ["token:anna", "token:ben", null, "token:anna"])
    writerOf(machine, scope, Permissions.ALL_KEYS)(encodeCommand(command));
  expect(machine.state.counts.idempotencyKeys).toBe(3);
});
