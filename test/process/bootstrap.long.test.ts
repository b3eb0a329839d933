import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { orAborted } from "../../src/base/time/abort-signals.ts";
import { findEtcd } from "../etcd/etcd-process.ts";
import { Site } from "./bootstrap/site.ts";
import { ETCD_THINGS, OWN_THINGS } from "./bootstrap/things.ts";
import { hasOwnApi, WAYS } from "./bootstrap/ways.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";

/** Names the step that hangs. */
function step<T>(name: string, work: Promise<T>): Promise<T> {
  return orAborted(work, AbortSignal.timeout(STEP_TIMEOUT_MS)).catch((cause: unknown) => {
    throw new Error(`${name} failed`, { cause });
  });
}

test.for(WAYS.map((way) => [way.name, way] as const))("what clients hold meets %s", async ([, way], { skip }) => {
  skip(way.needsEtcd === true && findEtcd() === null, "needs etcd");
  const site = new Site(await freePorts(4));
  const things = Object.entries({ ...(hasOwnApi(way) && OWN_THINGS), ...ETCD_THINGS });
  const frozen = Promise.withResolvers<void>();
  await (way.start === "empty" ? way.begin(site, way.member(site)) : site.serve(way.member(site)));
  await site.logIn();
  const { token } = site;
  const held = [];
  for (const [name, { hold, expected }] of things)
    held.push({ name, expected, use: await step(`taking ${name}`, hold(site, frozen.promise)) });
  await way.save?.(site);

  site.freeze();
  frozen.resolve();
  await nextTurn();
  await site.kill();
  if (way.keepsDirectory !== true) site.loseData();
  await way.begin(site, way.member(site));

  await site.logIn();
  const { message = "valid" } = await site.etcd("kv/range", { key: btoa("k") }, token);
  expect.soft(message, "login").toBe("etcdserver: invalid auth token");
  await site.disableLogins();
  for (const { name, expected, use } of held)
    expect
      .soft(String(await step(`using ${name}`, use())), name)
      .toBe(typeof expected === "string" ? expected : expected[way.start]);
});
