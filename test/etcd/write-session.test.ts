import { expect, it } from "vitest";
import type { Service } from "../../src/api/service.ts";
import { WriteSession } from "../../src/etcd/write-session.ts";
import { type Command, encodeCommand, NO_RETRY } from "../../src/store/commands.ts";
import { oneKey } from "../../src/store/key-range.ts";
import type { Operation } from "../../src/store/transactions/transaction.ts";
import { Machine } from "../store/helpers.ts";

const KEY = Buffer.from("a");
const PUT = { type: "put", key: KEY, value: KEY, prevRevision: null, retry: NO_RETRY } satisfies Command;
const success = Array.from({ length: 127 }, (): Operation => ({
  type: "delete",
  ...oneKey(KEY),
  returnPrevious: false,
}));
const LARGE = {
  type: "transaction",
  transaction: { compares: [], success, failure: [] },
  retry: NO_RETRY,
} satisfies Command;

it("the large transactions of one client do not make the shared session refuse the writes of others", () => {
  const machine = new Machine();
  const member: Pick<Service, "write"> = { write: (command, done) => done(machine.apply(command)) };
  const session = new WriteSession(member as Service);
  const write = (command: typeof PUT | typeof LARGE): string => {
    const retry = session.begin(command);
    const result = machine.apply(encodeCommand({ ...command, retry }));
    session.end(retry, result);
    return `${result.type} ${retry.kind}`;
  };
  // A write that waits keeps all later results in the session.
  const waiting = session.begin(PUT);
  const results = Array.from({ length: 100 }, () => write(LARGE));
  expect(new Set(results)).toEqual(new Set(["transaction session", "transaction none"]));
  expect(write(PUT)).toBe("written session");
  session.end(waiting, machine.apply(encodeCommand({ ...PUT, retry: waiting })));
  expect(write(LARGE)).toBe("transaction session");
});
