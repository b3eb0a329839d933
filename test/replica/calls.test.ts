import { getEventListeners } from "node:events";
import { expect, it } from "vitest";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { LIMITS } from "../../src/base/limits.ts";
import { Calls } from "../../src/replica/calls.ts";
import { counter, OneLog } from "./one-log.ts";

const UNKNOWN = "SYNOD_ERR_OUTCOME_UNKNOWN";
const HOURS_MS = 2 * 3_600_000;
const codeOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: SynodError) => error.code ?? error);

async function opened(): Promise<OneLog> {
  const log = new OneLog(counter);
  await log.calls.execute(0);
  return log;
}

it.each([
  { loses: true, expires: "never", outcome: 1 },
  { loses: false, expires: "before", outcome: 1 },
  { loses: true, expires: "between", outcome: UNKNOWN },
])("applies a command once, if answers get lost or sessions expire: %o", async ({ loses, expires, outcome }) => {
  const log = await opened();
  const { submit } = log;
  if (loses) log.submit = (command, done) => submit(command, () => done(new SynodError(UNKNOWN)));
  if (expires === "before") log.passTime(HOURS_MS);
  const call = codeOf(log.calls.execute(1));
  log.submit = submit;
  if (expires === "between") log.passTime(HOURS_MS);
  log.clock.advance(1_000);
  expect([await call, await log.calls.execute(0)]).toEqual([outcome, 1]);
});

it.each([
  { answers: [], isKnown: false },
  { answers: [UNKNOWN, "SYNOD_ERR_NO_LEADER"], isKnown: false },
  { answers: ["SYNOD_ERR_NO_LEADER"], isKnown: true },
] as const)("a timeout, a signal and close say whether the outcome is known: %o", async ({ answers, isKnown }) => {
  for (const end of ["SYNOD_ERR_NO_LEADER", "aborted", "SYNOD_ERR_CLOSED"] as const) {
    const [log, controller] = [await opened(), new AbortController()];
    let attempts = 0;
    log.submit = (_, done) => {
      const code = answers[Math.min(attempts++, answers.length - 1)];
      if (code !== undefined) done(new SynodError(code));
    };
    const call = codeOf(log.calls.execute(1, { timeoutMs: 200, signal: controller.signal }));
    log.clock.advance(100);
    if (end === "aborted") controller.abort(end);
    else if (end === "SYNOD_ERR_CLOSED") log.calls.close(new SynodError(end));
    else log.clock.advance(100);
    expect(await call).toBe(isKnown ? end : UNKNOWN);
    attempts = 0;
    log.clock.advance(1_000);
    expect([attempts, getEventListeners(controller.signal, "abort")]).toEqual([0, []]);
  }
});

it("bounds what waits, and never sends a waiting command at close", async () => {
  const log = await opened();
  log.submit = () => {};
  const calls = Array.from({ length: 330 }, (_, at) => codeOf(log.calls.execute(new Uint8Array(at < 256 ? 0 : 1e6))));
  log.calls.close(new SynodError("SYNOD_ERR_CLOSED"));
  const counts = [...Map.groupBy(await Promise.all(calls), String)].map(([code, all]) => `${all.length} ${code}`);
  expect(counts).toEqual([`256 ${UNKNOWN}`, "67 SYNOD_ERR_CLOSED", "7 SYNOD_ERR_BUSY"]);
});

it("listens once to a shared signal, and sends no waiting command after its abort", async () => {
  const [log, controller] = [await opened(), new AbortController()];
  log.submit = () => {};
  const calls = Array.from({ length: 300 }, () => codeOf(log.calls.execute(1, { signal: controller.signal })));
  expect.soft(getEventListeners(controller.signal, "abort").length).toBe(1);
  controller.abort("aborted");
  expect(new Set(await Promise.all(calls.slice(256)))).toEqual(new Set(["aborted"]));
});

it("frees the memory of a call that has ended", async () => {
  const { calls } = new OneLog(counter);
  const large = () => calls.run({}, LIMITS.replicaCallBytes.value, (call) => call.settle(() => "done"));
  expect([await large(), await large()]).toEqual(["done", "done"]);
});

it("does not send a command again when a refusal comes after its timeout", async () => {
  const log = await opened();
  const { submit } = log;
  log.submit = (_, done) => void log.clock.schedule(20, () => done(new SynodError("SYNOD_ERR_NO_LEADER")));
  const call = codeOf(log.calls.execute(1, { timeoutMs: 10 }));
  log.submit = submit;
  log.clock.advance(1_000);
  expect([await call, await log.calls.execute(0)]).toEqual([UNKNOWN, 0]);
});

it.each([UNKNOWN, "SYNOD_ERR_NO_LEADER"] as const)("finishes a command that others overtake after %s", async (code) => {
  const log = await opened();
  const { submit } = log;
  log.submit = (_, done) => done(new SynodError(code));
  const first = log.calls.execute(1);
  log.submit = submit;
  const others = Array.from({ length: 300 }, () => log.calls.execute(1));
  log.clock.advance(60_000);
  expect(new Set(await Promise.all([first, ...others])).size).toBe(301);
});

it("makes a query linearizable, unless it asks for less", async () => {
  const log = await opened();
  const calls = new Calls(counter, () => log, log.clock);
  const barriers: string[] = [];
  log.barrier = (consistency, done) => (barriers.push(consistency), done(null));
  await calls.query.count();
  await calls.queryWith({ consistency: "local" }).count();
  expect(barriers).toEqual(["linearizable", "local"]);
});
