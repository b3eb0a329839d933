import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { orAborted } from "../../src/base/time/abort-signals.ts";
import { findEtcd } from "../etcd/etcd-process.ts";
import { Testbed } from "./bootstrap/testbed.ts";
import { ETCD_CLIENT_STATE, OWN_CLIENT_STATE } from "./bootstrap/client-state.ts";
import { type BootstrapMethod, BOOTSTRAP_METHODS, hasOwnApi } from "./bootstrap/methods.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";

/** Names the step that hangs. */
function step<T>(name: string, work: Promise<T>): Promise<T> {
  return orAborted(work, AbortSignal.timeout(STEP_TIMEOUT_MS)).catch((cause: unknown) => {
    throw new Error(`${name} failed`, { cause });
  });
}

const named = (method: BootstrapMethod) => [method.name, method] as const;

async function beginOld(method: BootstrapMethod): Promise<Testbed> {
  const testbed = new Testbed(await freePorts(4));
  const member = method.member(testbed);
  await (method.start === "empty" ? method.begin(testbed, member) : testbed.serve(member));
  return testbed;
}

async function beginNew(method: BootstrapMethod, testbed: Testbed): Promise<void> {
  await testbed.kill();
  if (method.keepsDirectory !== true) testbed.loseData();
  await method.begin(testbed, method.member(testbed));
}

test.for(BOOTSTRAP_METHODS.map(named))("what clients hold meets %s", async ([, method], { skip }) => {
  skip(method.needsEtcd === true && findEtcd() === null, "needs etcd");
  const states = Object.entries({ ...(hasOwnApi(method) && OWN_CLIENT_STATE), ...ETCD_CLIENT_STATE });
  const frozen = Promise.withResolvers<void>();
  const testbed = await beginOld(method);
  const held = [];
  for (const [name, { hold, expected }] of states)
    held.push({ name, expected, use: await step(`taking ${name}`, hold(testbed, frozen.promise)) });
  await method.save?.(testbed);

  testbed.freeze();
  frozen.resolve();
  await nextTurn();
  await beginNew(method, testbed);

  for (const { name, expected, use } of held)
    expect
      .soft(String(await step(`using ${name}`, use())), name)
      .toBe(typeof expected === "string" ? expected : expected[method.start]);
});

// Logins close synod's own API to anonymous clients, so they need clusters of their own, and allow no backup.
const WITHOUT_BACKUP = BOOTSTRAP_METHODS.filter(({ name }) => !name.startsWith("synod backup"));

test.for(WITHOUT_BACKUP.map(named))("a login ends with %s", async ([, method], { skip }) => {
  skip(method.needsEtcd === true && findEtcd() === null, "needs etcd");
  const testbed = await beginOld(method);
  await testbed.logIn();
  const { token } = testbed;
  await method.save?.(testbed);
  await beginNew(method, testbed);
  await testbed.logIn();
  const { message = "valid" } = await testbed.etcd("kv/range", { key: btoa("k") }, token);
  expect(message).toBe("etcdserver: invalid auth token");
});
