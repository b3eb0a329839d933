import { expect, it, vi } from "vitest";
import type { Service } from "../../../src/api/service.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import type { AdmittedClient } from "../../../src/server/gate/access-control.ts";
import { Gate } from "../../../src/server/gate/gate.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { getQuery } from "../../../src/store/queries.ts";
import { StampedMachine } from "../../store/authors/stamped.ts";
import { put } from "../../store/helpers.ts";

const ignore = (): void => {};
const SECRET = { type: "transaction", value: "private", release: ignore };

/** An anonymous client of a member that learns of `auth enable` while it serves the request. */
async function lateMember(apply?: (command: Uint8Array) => unknown): Promise<Service> {
  const logins = { areRequired: false, catchUp: () => null };
  const learn = () => ((logins.areRequired = true), SECRET);
  const service = {
    read: (_query: unknown, _consistency: unknown, done: (outcome: unknown) => void) => done(learn()),
    write: (command: Uint8Array, done: (outcome: unknown) => void) => done(apply?.(command) ?? learn()),
    watch: (_request: unknown, reader: { take(batch: unknown): void }) => (reader.take(learn()), {}),
    backup: async () => learn(),
    archiving: () => ({ readLog: async () => learn() }),
  } as never;
  const output = { log: { info: ignore, warn: ignore }, metrics: { refused: ignore, servedPlain: ignore } };
  const gate = new Gate({
    service,
    keys: null,
    files: await SecurityFiles.read(undefined),
    nowMs: Date.now,
    ...output,
  });
  gate.followLogins(logins);
  return (gate.admit({ socket: { remoteAddress: "127.0.0.1" }, headers: {} } as never) as AdmittedClient).service;
}

const CALLS: Record<string, (service: Service, got: (outcome: unknown) => void) => unknown> = {
  read: (service, got) => service.read(getQuery(ALL_KEYS.start), "linearizable", got),
  transaction: (service, got) => service.write(encodeCommand({ type: "openSession" }), got),
  backup: (service, got) => service.backup().then(got, got),
  log: (service, got) => service.archiving().readLog(null).then(got, got),
};

it.each(Object.entries(CALLS))(
  "a %s that waited for `auth enable` gives an anonymous client an error",
  async (_, call) => {
    const service = await lateMember();
    expect(await new Promise((resolve) => void call(service, resolve))).toBeInstanceOf(Error);
  },
);

it("the state refuses an anonymous write from a member that has not heard of `auth enable`", async () => {
  const machine = new StampedMachine().upgrade();
  const service = await lateMember((command) => machine.apply(command));
  const write = () => new Promise((resolve) => service.write(put("a", ""), resolve));
  expect(await write()).toMatchObject({ type: "written" });
  vi.spyOn(machine.state.users, "enabled", "get").mockReturnValue(true);
  expect(await write()).toMatchObject({ code: "SYNOD_ERR_UNAUTHENTICATED" });
  expect(machine.state.revision).toBe(2);
});

it("a watch delivers nothing after `auth enable`, even before the gate has closed it", async () => {
  const taken: unknown[] = [];
  (await lateMember()).watch(ALL_KEYS as never, { take: (batch) => taken.push(batch) > 0, ended: ignore });
  expect(taken).toEqual([]);
});
