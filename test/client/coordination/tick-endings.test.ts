import { describe, expect, it } from "vitest";
import { untilAborted } from "../../../src/base/time/abort-signals.ts";
import { SynodError, type Tick } from "../../../src/index.ts";
import { startApi } from "../../server/http/fixture.ts";
import { start, type Started } from "../start.ts";

const HOURLY = { ttlMs: 3_600_000, everyMs: 3_600_000 };
const BUSY = new SynodError("SYNOD_ERR_BUSY");

const depose = ({ client }: Started): Promise<unknown> => client.revokeLease(client.keptLeases[0] as string);
const lose = (world: Started, { signal }: Tick): Promise<unknown> => depose(world).then(() => untilAborted(signal));

describe.each<[string, "held" | "lost", (world: Started, tick: Tick) => unknown]>([
  ["nothing", "held", () => {}],
  [
    "a reconnect",
    "held",
    ({ api, service, port, client }) =>
      api
        .close()
        .then(() => startApi({}, service, port))
        .then(() => client.status()),
  ],
  ["close()", "held", ({ client }) => void client.close()],
  ["a lost lease", "lost", lose],
  [
    "a deleted lock",
    "lost",
    ({ client }, { guard, signal }) => client.delete(guard.key).then(() => untilAborted(signal)),
  ],
  ["a refused write", "lost", (world, { client }) => depose(world).then(() => client.put("b", "").catch(() => {}))],
  ["a loss and close()", "lost", (world, tick) => lose(world, tick).then(() => void world.client.close())],
])("after %s, a job", (event, lock, cause) => {
  it.each<[string, Error | null, boolean]>([
    ["returns", null, false],
    ["throws its own error", new Error("a bug"), false],
    ["throws its own AbortError", new DOMException("too slow", "AbortError"), false],
    ["throws a retryable error of another library", Object.assign(new Error("busy"), { retryable: true }), false],
    ["throws a final error of synod", new SynodError("SYNOD_ERR_PRECONDITION"), false],
    ["throws a retryable error", BUSY, true],
    ["wraps a retryable error", new Error("outer", { cause: new Error("inner", { cause: BUSY }) }), true],
  ])("that %s runs as often as the guide says", async (_, error, isRetryable) => {
    const world = await start();
    let runs = 0;
    const job = async (tick: Tick): Promise<void> => {
      if (++runs > 1) return;
      await cause(world, tick);
      if (error !== null) throw error;
    };
    const own = await world.client.oncePerTick("a", job, HOURLY).catch(({ message }: Error) => message);
    const other = await world.connect().oncePerTick("a", job, HOURLY);
    const [repeats, closes] = [error !== null && (isRetryable || lock === "lost"), event.includes("close()")];
    expect([runs, own, other]).toEqual(repeats ? [2, !closes, closes] : [1, error?.message ?? true, false]);
  });
});

it("another replica repeats a job that the closing outer client has refused a lock", async () => {
  const { client, connect } = await start();
  const job = (): Promise<void> => (void client.close(), client.withLock("b", () => {}));
  expect(await client.oncePerTick("a", job, HOURLY)).toBe(false);
  expect(await connect().oncePerTick("a", () => {}, HOURLY)).toBe(true);
});
