import { expect, it, vi } from "vitest";
import type { Archiving } from "../../../src/api/archiving.ts";
import type { Service } from "../../../src/api/service.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { Membership } from "../../../src/engine/cluster/membership-interface.ts";
import { SecurityFiles } from "../../../src/security/access/tls-and-access-files.ts";
import type { AdmittedClient } from "../../../src/server/gate/access-control.ts";
import { Gate } from "../../../src/server/gate/gate.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import { ALL_KEYS } from "../../../src/store/key-range.ts";
import { getQuery } from "../../../src/store/queries.ts";
import type { WatchReader } from "../../../src/store/watch-types.ts";
import { StampedMachine } from "../../store/authors/stamped.ts";
import { put } from "../../store/helpers.ts";
import type { FakeService } from "../http/fake-service.ts";
import { startApi } from "../http/fixture.ts";

const ignore = (): void => {};

/** The gate of a member that learns of `auth enable` while it serves a request, and only then answers it. */
async function lateMember(apply?: (command: Uint8Array) => unknown) {
  const logins = { areRequired: false, catchUp: () => null };
  const secret = { type: "transaction", release: vi.fn(), bytes: [Buffer.from("private")], entries: [] };
  const learn = () => ((logins.areRequired = true), secret);
  /** An object with any method, each of which resolves with the secret. */
  const waiting = (others: object): object =>
    new Proxy(others, { get: (_, name) => Reflect.get(others, name) ?? (async () => learn()) });
  const member = waiting({
    read: (_query: unknown, _consistency: unknown, done: Got) => done(learn()),
    write: (command: Uint8Array, done: Got) => done(apply?.(command) ?? learn()),
    watch: (_request: unknown, reader: { take: Got }) => (reader.take(learn()), {}),
    events: (listener: Got) => (listener(learn()), ignore),
    identity: () => ({ cluster: null }),
    archiving: () => waiting({}),
    membership: waiting({}),
  }) as Service;
  const output = { log: { info: ignore, warn: ignore }, metrics: { refused: ignore, servedPlain: ignore } };
  const files = await SecurityFiles.read(undefined);
  const gate = new Gate({ service: member, keys: null, files, nowMs: Date.now, ...output });
  gate.followLogins(logins);
  const { service } = gate.admit({ socket: { remoteAddress: "127.0.0.1" }, headers: {} } as never) as AdmittedClient;
  return { gate, member, service, secret, logins };
}

type Got = (outcome: unknown) => void;
type Call = (service: Service, got: Got) => unknown;
type Methods = Omit<Service, "archiving" | "membership"> & Archiving & Membership;

/** Only a method that returns a plain value and takes no callback may be listed as "immediate". */
type CallOf<Method> = Method extends (...args: infer Args) => infer Result
  ? Result extends Promise<unknown> | void
    ? Call
    : [Extract<Args[number], ((value: never) => void) | WatchReader>] extends [never]
      ? "immediate"
      : Call
  : never;

const ANY = {} as never;
/** The compiler asks for a row for each new method. */
const CALLS: { readonly [Name in keyof Methods]: CallOf<Methods[Name]> } = {
  read: (service, got) => service.read(getQuery(ALL_KEYS.start), "linearizable", got),
  write: (service, got) => service.write(encodeCommand({ type: "openSession" }), got),
  watch: (service, got) => service.watch(ALL_KEYS as never, { take: (batch) => (got(batch), true), ended: ignore }),
  events: (service, got) => service.events(got),
  backup: (service) => service.backup(),
  readLog: (service) => service.archiving().readLog(null),
  report: (service) => service.archiving().report(null),
  members: ({ membership }) => membership.members(),
  add: ({ membership }) => membership.add(ANY, ANY),
  promote: ({ membership }) => membership.promote(ANY, ANY),
  remove: ({ membership }) => membership.remove(ANY, ANY),
  transferLeadership: ({ membership }) => membership.transferLeadership(ANY),
  bootstrap: (service) => service.bootstrap(ANY, ANY),
  probePeers: (service) => service.probePeers([]),
  reset: (service) => service.reset(ANY),
  clearForks: (service) => service.clearForks(),
  metrics: (service) => service.metrics(),
  holdHistory: "immediate",
  status: "immediate",
  identity: "immediate",
  health: "immediate",
  leaderNews: "immediate",
};

it.each(Object.entries(CALLS).filter((row): row is [string, Call] => row[1] !== "immediate"))(
  "`%s` delivers no result to an anonymous client, if it waited for `auth enable`",
  async (_, call) => {
    const { service, logins } = await lateMember();
    const delivered: unknown[] = [];
    const got: Got = (outcome) => void delivered.push(outcome);
    const returned = call(service, got);
    if (returned instanceof Promise) await returned.then(got, got);
    expect(logins.areRequired, "the call reached the member").toBe(true);
    const isStream = call === CALLS.watch || call === CALLS.events;
    expect(delivered).toEqual(isStream ? [] : [expect.any(SynodError)]);
  },
);

it.each([
  ["/v1/backup", 1],
  ["/v1/log", 0],
])("GET %s is refused, if it waited for `auth enable`", async (path, releases) => {
  const { gate, member, secret } = await lateMember();
  const { url } = await startApi({ gate }, member as FakeService);
  const response = await fetch(url + path);
  expect(response.status).toBe(401);
  expect(secret.release).toHaveBeenCalledTimes(releases);
});

it("the state refuses an anonymous write from a member that has not heard of `auth enable`", async () => {
  const machine = new StampedMachine().upgrade();
  const { service } = await lateMember((command) => machine.apply(command));
  const write = () => new Promise((resolve) => service.write(put("a", ""), resolve));
  expect(await write()).toMatchObject({ type: "written" });
  vi.spyOn(machine.state.users, "enabled", "get").mockReturnValue(true);
  expect(await write()).toMatchObject({ code: "SYNOD_ERR_UNAUTHENTICATED" });
  expect(machine.state.revision).toBe(2);
});
