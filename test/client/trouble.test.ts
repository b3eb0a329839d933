import { expect, it } from "vitest";
import { type SignalOption, type SynodClient, SynodError } from "../../src/index.ts";
import { eventually, startApi } from "../server/http/fixture.ts";
import { start } from "./start.ts";

const work = (): string => "";

/** Every method that waits for the cluster. */
const CALLS: Readonly<Record<string, (client: SynodClient, options: SignalOption) => Promise<unknown>>> = {
  get: (client, options) => client.get("a", options),
  put: (client, options) => client.put("a", "", { ...options, ttlMs: 1_000 }),
  update: (client, options) => client.update("a", work, options),
  delete: (client, options) => client.delete({ prefix: "a" }, options),
  list: (client, options) => client.list("a", options).next(),
  range: (client, options) => client.range("a", options),
  transaction: (client, options) => client.transaction({}, options),
  watch: (client, options) =>
    client
      .watch("a", { ...options, current: true })
      .revisions()
      .next(),
  mirror: (client, options) => client.mirror("a", options),
  register: (client, options) => client.register("a", "", options),
  withLock: (client, options) => client.withLock("a", work, options),
  withLocks: (client, options) => client.withLocks(["a", "b"], work, options),
  withSemaphore: (client, options) => client.withSemaphore("a", work, { ...options, limit: 2 }),
  sharePartitions: (client, options) => client.sharePartitions("a", ["b"], work, options),
  whileLeading: (client, options) => client.whileLeading("a", work, options),
  oncePerTick: (client, options) => client.oncePerTick("a", work, { ...options, everyMs: 1_000 }),
  leader: (client, options) => client.leader("a", options),
  watchLeader: (client, options) => client.watchLeader("a", options).next(),
  keepLease: (client, options) => client.keepLease(options),
  grantLease: (client, options) => client.grantLease({ ttlMs: 1_000 }, options),
  renewLease: (client, options) => client.renewLease("a", options),
  revokeLease: (client, options) => client.revokeLease("a", options),
  lease: (client, options) => client.lease("a", options),
  leases: (client, options) => client.leases(options),
  compact: (client, options) => client.compact(1, options),
  status: (client, options) => client.status(options),
};
const END_QUIETLY = ["watch", "whileLeading", "sharePartitions", "oncePerTick", "watchLeader"];
const WITHOUT_KEY = ["withLocks", "transaction", "keepLease", "grantLease", "leases", "compact"];

it("every call says that it finds no member, and ends with its signal", async () => {
  const { connect } = await start();
  const outcomes = Object.entries(CALLS).map(async ([name, call]) => {
    const client = connect({ endpoints: ["127.0.0.1:1"], timeoutMs: Infinity });
    const stop = new AbortController();
    client.on("warning", ({ message }) => stop.abort(message));
    const outcome = await call(client, { signal: stop.signal }).then(work, (reason: unknown) => reason);
    expect(stop.signal.reason, name).toMatch(/keeps trying.*127\.0\.0\.1:1.*ECONNREFUSED/);
    expect(outcome, name).toBe(END_QUIETLY.includes(name) ? "" : stop.signal.reason);
  });
  await Promise.all(outcomes);
});

it("every error has the key, `retryable` and the caller's stack", async () => {
  const { client, service } = await start();
  service.refuse = () => new SynodError("SYNOD_ERR_FORBIDDEN");
  async function theCaller(name: string): Promise<void> {
    await CALLS[name]?.(client, {});
  }
  for (const name of Object.keys(CALLS).filter((each) => each !== "status")) {
    const error = (await theCaller(name).catch((each: unknown) => each)) as SynodError;
    expect([error.key, error.retryable], name).toEqual([WITHOUT_KEY.includes(name) ? undefined : "a", false]);
    expect(error.stack, name).toContain("theCaller");
  }
});

it("an aborted write that was already sent has an unknown outcome", async () => {
  const { client, service } = await start();
  await client.put("a", "1");
  service.holding = true;
  const stop = new AbortController();
  const put = client.put("a", "2", { signal: stop.signal });
  await eventually(() => service.heldCount === 1, "the write arrives");
  stop.abort("enough");
  await expect(put).rejects.toMatchObject({ outcomeUnknown: true, cause: "enough" });
  service.release();
});

it("an outage is one event, and so is its end", async () => {
  const { client, api, service, port, url } = await start();
  const events: string[] = [];
  client.on("connected", ({ endpoint }) => events.push(endpoint));
  client.on("disconnected", ({ code }) => events.push(code));
  await client.get("a");
  await api.close();
  await client.get("a", { timeoutMs: 100 }).catch(() => {});
  await startApi({}, service, port);
  await client.get("a");
  expect(events).toEqual([url, "SYNOD_ERR_UNREACHABLE", url]);
});
