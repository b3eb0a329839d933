import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type ClientOptions, SynodClient } from "../../src/client/client.ts";
import { Session } from "../../src/client/session.ts";
import type { Clock } from "../../src/base/time/clock.ts";
import { PROBE_INTERVAL_MS } from "../../src/client/connector.ts";
import { SynodError } from "../../src/base/errors/synod-error.ts";
import { LIMITS } from "../../src/base/limits.ts";
import { encodeCommand } from "../../src/store/commands.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { eventually, startApi } from "../server/http/fixture.ts";

function clientOf(endpoints: readonly string[], options: Partial<ClientOptions> = {}): SynodClient {
  const client = new SynodClient({ endpoints, timeoutMs: 60_000, ...options });
  onTestFinished(() => client.close());
  return client;
}

/** A clock whose timers fire only when a test says so, selected by their delay. */
class ManualTimers implements Clock {
  readonly #waiting = new Map<symbol, { delayMs: number; callback: () => void }>();

  nowMs(): number {
    return 0;
  }

  wallMs(): number {
    return 0;
  }

  schedule(delayMs: number, callback: () => void): () => void {
    const id = Symbol();
    this.#waiting.set(id, { delayMs, callback });
    return () => void this.#waiting.delete(id);
  }

  random(): number {
    return 0.5;
  }

  get delays(): number[] {
    return [...this.#waiting.values()].map((timer) => timer.delayMs);
  }

  run(matches: (delayMs: number) => boolean): void {
    for (const [id, timer] of [...this.#waiting]) {
      if (!matches(timer.delayMs)) continue;
      this.#waiting.delete(id);
      timer.callback();
    }
  }
}

/** The first write opens the session. This one changes nothing else. */
const openSession = (client: SynodClient): Promise<unknown> => client.delete("nothing");

async function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => "fulfilled",
    (error: unknown) => (error instanceof SynodError ? error.code : String(error)),
  );
}

describe("a client", () => {
  it("puts, gets, lists and deletes", async () => {
    const { endpoint } = await startApi();
    const client = clientOf([endpoint]);
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
    expect(await client.bytes().put(Uint8Array.of(0x62), Uint8Array.of(2))).toEqual({ revision: 3 });
    expect(await client.bytes().get("b")).toEqual({
      key: "b",
      value: Buffer.of(2),
      createRevision: 3,
      modRevision: 3,
      version: 1,
      lease: null,
    });
    expect(await client.get("c")).toBeNull();
    const page = await client.range("", { limit: 1, consistency: "local" });
    expect(page).toMatchObject({ revision: 3, more: true, items: [{ key: "a" }] });
    expect((await client.range("", { after: "a" })).items.length).toBe(1);
    expect(await client.delete("a")).toEqual({ revision: 4, deleted: 1 });
    expect(await client.delete("a")).toEqual({ revision: 4, deleted: 0 });
    expect((await client.status()).name).toBe("m1");
  });

  it("finds its cluster in SYNOD_ENDPOINT", async () => {
    const { endpoint } = await startApi();
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("SYNOD_ENDPOINT", `http://127.0.0.1:1,${endpoint}`);
    await using client = new SynodClient();
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
    vi.stubEnv("SYNOD_ENDPOINT", "");
    expect(() => new SynodClient()).toThrow(/set SYNOD_ENDPOINT/);
  });

  it("takes several endpoints in one string, with spaces and a trailing comma", async () => {
    const { endpoint } = await startApi();
    const { revision } = await clientOf([`127.0.0.1:1, ${endpoint},\n`]).put("k", "v");
    expect(revision).toBe(2);
    expect(() => clientOf("h:1" as never)).toThrow(/endpoints must be a list/);
  });

  it("refuses a timeout that is not a number, which a timer would treat as zero", async () => {
    const { endpoint } = await startApi();
    for (const timeoutMs of ["5s", Number.NaN, -1] as number[]) {
      expect(() => clientOf([endpoint], { timeoutMs })).toThrow(/timeoutMs must be a number/);
      expect(await codeOf(clientOf([endpoint]).get("k", { timeoutMs }))).toBe("SYNOD_ERR_BAD_REQUEST");
    }
    expect(await clientOf([endpoint], { timeoutMs: Infinity }).get("k")).toBeNull();
  });

  it("does not wait for an endpoint that accepts the connection and never answers", async () => {
    const { endpoint } = await startApi();
    const silent = createServer();
    onTestFinished(() => void silent.close());
    silent.listen(0, "127.0.0.1");
    await once(silent, "listening");
    const nobody = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const timers = new ManualTimers();
    const put = clientOf([nobody, endpoint], { clock: timers }).put("a", "1");
    await once(silent, "connection");
    expect(timers.delays).toContain(250);
    timers.run((delayMs) => delayMs === 250);
    expect(await put).toEqual({ revision: 2 });
  });

  it("fails over without delay, and backs off only while it finds no member", async () => {
    const [first, second] = [await startApi(), await startApi()];
    const timers = new ManualTimers();
    const client = clientOf([first.endpoint, second.endpoint], { clock: timers });
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
    await first.api.close();
    await eventually(() => timers.delays.includes(0), "the next member's turn is due");
    await second.api.close();
    timers.run((delayMs) => delayMs === 0);
    await eventually(() => timers.delays.some((delayMs) => delayMs > 0 && delayMs < 250), "a later attempt is planned");
    expect(timers.delays).not.toContain(0);
  });

  it("retries an endpoint that refuses while another one does not respond", async () => {
    const { endpoint } = await startApi();
    const silent = createServer();
    onTestFinished(() => void silent.close());
    silent.listen(0, "127.0.0.1");
    await once(silent, "listening");
    const timers = new ManualTimers();
    const client = clientOf([`127.0.0.1:${(silent.address() as AddressInfo).port}`, "127.0.0.1:1", endpoint], {
      clock: timers,
    });
    const put = client.put("a", "1");
    for (let attempt = 0; attempt < 3; attempt++) {
      await eventually(() => timers.delays.some((delayMs) => delayMs <= 250), "the next attempt is due");
      timers.run((delayMs) => delayMs <= 250);
    }
    expect(await put).toEqual({ revision: 2 });
  });

  it("rejects with coded errors, and checks limits before sending", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    await client.put("a", "1");
    await expect(client.put("a", "2", { prevRevision: 7 })).rejects.toMatchObject({
      code: "SYNOD_ERR_PRECONDITION",
      details: { revision: 2 },
    });
    const { requests } = service;
    expect(await codeOf(client.put("", "1"))).toBe("SYNOD_ERR_KEY_LENGTH");
    expect(await codeOf(client.get("x".repeat(8193)))).toBe("SYNOD_ERR_KEY_LENGTH");
    expect(await codeOf(client.put("a", "x".repeat(1536 * 1024 + 1)))).toBe("SYNOD_ERR_VALUE_TOO_LARGE");
    expect(await codeOf(client.put("a", "1", { prevRevision: -1 }))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(await codeOf(client.put("a", "1", { idempotencyKey: "" }))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(await codeOf(client.put("\ud800", "1"))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(await codeOf(client.range("", { limit: 0 }))).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(service.requests).toBe(requests);
  });

  it("rejects calls from untyped JavaScript if they cannot be encoded, and keeps working", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    const wrong = (value: unknown): never => value as never;
    const calls = [
      client.put("port", wrong(8080)),
      client.put(wrong(null), "1"),
      client.put("a", "1", { lease: wrong(0x5f3a) }),
      client.get("a", { revision: Number.NaN }),
      client.range("", { revision: wrong("7") }),
      client.range("", { filter: wrong({ minModRevision: -1 }) }),
      client.compact(1.5),
      client.renewLease("1".repeat(17)),
      client.transaction({ if: [{ key: "a", version: wrong("1") }] }),
      client.transaction({ then: [{ get: "a", revision: -1 }] }),
      client.transaction({ then: [{ range: { prefix: "a" }, limit: wrong("1") }] }),
    ];
    for (const call of calls.map(codeOf)) expect(await call).toBe("SYNOD_ERR_BAD_REQUEST");
    expect(service.requests).toBe(0);
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
  });

  it("retries what was certainly not executed", async () => {
    const { endpoint, service } = await startApi();
    service.refuse = (request) => (request >= 2 && request <= 4 ? new SynodError("SYNOD_ERR_BUSY") : null);
    expect(await clientOf([endpoint]).put("a", "1")).toEqual({ revision: 2 });
    expect(service.requests).toBe(5);
  });

  it("backs off between attempts, up to a limit", async () => {
    const { endpoint, service } = await startApi();
    service.refuse = (request) => (request === 1 ? null : new SynodError("SYNOD_ERR_BUSY"));
    const timers = new ManualTimers();
    const client = clientOf([endpoint], { clock: timers, timeoutMs: 77_777 });
    const outcome = codeOf(client.put("a", "1"));
    const delays: number[] = [];
    for (let attempt = 1; attempt <= 8; attempt++) {
      const isRetry = (delayMs: number): boolean => delayMs < 1000 && delayMs !== PROBE_INTERVAL_MS;
      await eventually(() => timers.delays.some(isRetry), "a retry is planned");
      delays.push(...timers.delays.filter(isRetry));
      timers.run(isRetry);
    }
    expect(delays).toEqual([7.5, 15, 30, 60, 120, 187.5, 187.5, 187.5]);
    timers.run((delayMs) => delayMs === 77_777);
    expect(await outcome).toMatch(/SYNOD_ERR_(BUSY|OUTCOME_UNKNOWN)/);
    timers.run(() => true);
    const closing = client.close();
    await closing;
  });

  it("fails over when an endpoint does not answer or does not serve", async () => {
    const fenced = await startApi();
    fenced.service.refuse = () => new SynodError("SYNOD_ERR_FENCED");
    const good = await startApi();
    const client = clientOf(["127.0.0.1:1", fenced.endpoint, good.endpoint]);
    expect(await client.put("a", "1")).toEqual({ revision: 2 });
    expect(fenced.service.requests).toBe(1);
    await Promise.all(Array.from({ length: 20 }, (_, index) => client.put("a", String(index))));
    expect(fenced.service.requests).toBe(1);
  });

  it("fails over when its member shuts down, without losing a call", async () => {
    const service = new FakeService();
    const first = await startApi({}, service);
    const second = await startApi({}, service);
    const client = clientOf([first.endpoint, second.endpoint]);
    await client.put("a", "1");
    const closed = first.api.close();
    const revisions = await Promise.all(Array.from({ length: 50 }, () => client.put("a", "1")));
    expect(new Set(revisions.map((answer) => answer.revision)).size).toBe(50);
    await closed;
  });

  it("says whether a call that timed out may have been executed", async () => {
    const { endpoint, service } = await startApi();
    const timers = new ManualTimers();
    const client = clientOf([endpoint], { clock: timers, timeoutMs: 5555 });
    await openSession(client);
    service.holding = true;
    const sent = [codeOf(client.put("a", "1")), codeOf(client.get("a"))];
    await eventually(() => service.heldCount === 2, "the calls arrive");
    timers.run((delayMs) => delayMs === 5555);
    expect(await Promise.all(sent)).toEqual(["SYNOD_ERR_OUTCOME_UNKNOWN", "SYNOD_ERR_TIMEOUT"]);
    const nowhere = clientOf(["127.0.0.1:1"], { timeoutMs: 50 });
    expect(await codeOf(nowhere.put("a", "1"))).toBe("SYNOD_ERR_UNREACHABLE");
    expect(await codeOf(nowhere.get("a"))).toBe("SYNOD_ERR_TIMEOUT");
    service.release();
    timers.run((delayMs) => delayMs !== 1000);
  });

  it("fails the calls in progress when it is closed, and leaves no connection", async () => {
    const { endpoint, service, api } = await startApi({ closeGraceMs: 60_000 });
    const client = new SynodClient({ endpoints: [endpoint] });
    await openSession(client);
    service.holding = true;
    const sent = codeOf(client.put("a", "1"));
    await eventually(() => service.heldCount === 1, "the call arrives");
    const closed = client.close();
    expect(await sent).toBe("SYNOD_ERR_OUTCOME_UNKNOWN");
    expect(await codeOf(client.get("a"))).toBe("SYNOD_ERR_CLOSED");
    service.release();
    await closed;
    await api.close();
  });
});

describe("a write with an unknown outcome", () => {
  const unknownOnce = (request: number): SynodError | null =>
    request === 2 ? new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") : null;

  it.each(["SYNOD_ERR_OUTCOME_UNKNOWN", "SYNOD_ERR_CHANGE_UNKNOWN"] as const)(
    "is not retried after %s if the cluster is too full for a session",
    async (code) => {
      const { endpoint, service } = await startApi();
      service.refuse = (request) => (request === 1 ? new SynodError("SYNOD_ERR_NO_SPACE") : null);
      service.mislay = (request) => (request === 2 ? new SynodError(code) : null);
      expect(await codeOf(clientOf([endpoint]).delete("a"))).toBe(code);
      expect(service.requests).toBe(2);
    },
  );

  it("is retried with an idempotency key, and returns the first result", async () => {
    const { endpoint, service } = await startApi();
    service.mislay = unknownOnce;
    const client = clientOf([endpoint]);
    await client.put("a", "1", { idempotencyKey: "first" });
    expect(await client.put("a", "2", { prevRevision: 2, idempotencyKey: "k" })).toEqual({ revision: 3 });
    expect(service.requests).toBe(3);
  });

  it.each<[string, (client: SynodClient) => Promise<unknown>]>([
    ["a put", (client) => client.put("a", "1", { idempotencyKey: "k" })],
    ["a delete", (client) => client.delete("a", { idempotencyKey: "k" })],
    ["a transaction", (client) => client.transaction({ then: [{ put: "a", value: "1" }] }, { idempotencyKey: "k" })],
    ["a put with a TTL", (client) => client.put("a", "1", { ttlMs: 1_000, idempotencyKey: "k" })],
  ])("gives up %s before the cluster forgets its idempotency key", async (_name, write) => {
    const { endpoint, service } = await startApi();
    const timers = new ManualTimers();
    service.holding = true;
    const outcome = codeOf(write(clientOf([endpoint], { clock: timers, timeoutMs: 3_600_000 })));
    await eventually(() => service.heldCount === 1, "the write arrives");
    const deadlineMs = Math.max(...timers.delays);
    timers.run((delayMs) => delayMs === deadlineMs);
    service.release();
    expect(await outcome).toBe("SYNOD_ERR_OUTCOME_UNKNOWN");
    expect(deadlineMs).toBeLessThan(LIMITS.idempotencyWindowMs.value);
  });

  it("is retried in a session, and returns the first result", async () => {
    const { endpoint, service } = await startApi();
    service.mislay = unknownOnce;
    const client = clientOf([endpoint]);
    expect(await client.put("a", "2", { prevRevision: 0 })).toEqual({ revision: 2 });
    expect(service.requests).toBe(3);
  });
});

describe("a client with a session", () => {
  it("executes every write exactly once while connections break", async () => {
    const service = new FakeService();
    const first = await startApi({ closeGraceMs: 0 }, service);
    const second = await startApi({}, service);
    const client = clientOf([first.endpoint, second.endpoint]);
    await client.put("before", "1");
    service.holding = true;
    const writes = Array.from({ length: 100 }, (_, index) => client.put(`k${index}`, "1", { prevRevision: 0 }));
    await eventually(() => service.heldCount === 100, "the writes arrive");
    await first.api.close();
    await eventually(() => service.heldCount === 200, "the writes arrive again");
    service.release();
    const revisions = await Promise.all(writes);
    expect(revisions.map((answer) => answer.revision)).toEqual(Array.from({ length: 100 }, (_, index) => index + 3));
  });

  it("stays within the session's window under load", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint], { maxOutstanding: 4000 });
    const writes = Array.from({ length: 3000 }, (_, index) => client.put(`k${index}`, "1"));
    expect((await Promise.all(writes)).length).toBe(3000);
    expect(service.requests).toBe(3001);
  });

  it("sends no more transactions at once than the session can keep results for", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    const then = Array.from({ length: 100 }, (_, index) => ({ put: `k${index}`, value: "1" }));
    await Promise.all(Array.from({ length: 100 }, () => client.transaction({ then })));
    expect(service.requests).toBe(101);
  });

  it("reports an unknown outcome when its session has expired, and opens a new one", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    await client.put("a", "1");
    service.refuse = (request) => (request === 3 ? new SynodError("SYNOD_ERR_SESSION_EXPIRED") : null);
    expect(await codeOf(client.put("a", "2"))).toBe("SYNOD_ERR_SESSION_EXPIRED");
    await client.put("a", "3");
    expect(service.sessionCount).toBe(2);
  });

  it("opens a new session when somebody else has used up its sequence numbers", async () => {
    const { endpoint, service } = await startApi();
    const client = clientOf([endpoint]);
    await client.put("a", "1");
    const retry = { kind: "session", session: 1, sequence: 1_000_001, acknowledged: 1_000_000 } as const;
    const transaction = { compares: [], success: [], failure: [] };
    await new Promise((resolve) => service.write(encodeCommand({ type: "transaction", retry, transaction }), resolve));
    expect(await codeOf(client.put("a", "2"))).toBe("SYNOD_ERR_SESSION_EXPIRED");
    await client.put("a", "3");
    expect(service.sessionCount).toBe(2);
  });

  it("replaces its session after a rest, in which the cluster may have ended it", async () => {
    const { endpoint, service } = await startApi();
    const timers = new ManualTimers();
    const client = clientOf([endpoint], { clock: timers });
    await client.put("a", "1");
    service.execute({ type: "closeSession", session: 1 });
    timers.wallMs = () => 61_000;
    expect(await client.put("a", "2")).toEqual({ revision: 3 });
  });

  it("retries until the session is open, and closes it with the client", async () => {
    const { endpoint, service } = await startApi();
    service.refuse = (request) => (request === 1 ? new SynodError("SYNOD_ERR_BUSY") : null);
    const client = new SynodClient({ endpoints: [endpoint] });
    await client.put("a", "1");
    expect(service.sessionCount).toBe(1);
    await client.close();
    expect(service.sessionCount).toBe(0);
  });
});

describe("the sequence numbers of a session", () => {
  it("acknowledge everything below the oldest unfinished write", () => {
    const session = new Session(9);
    expect(session.take()).toEqual({ kind: "session", session: 9, sequence: 1, acknowledged: 0 });
    expect(session.take()).toMatchObject({ sequence: 2, acknowledged: 0 });
    expect(session.take()).toMatchObject({ sequence: 3, acknowledged: 0 });
    session.finish(2);
    expect(session.take()).toMatchObject({ sequence: 4, acknowledged: 0 });
    session.finish(1);
    expect(session.take()).toMatchObject({ sequence: 5, acknowledged: 2 });
    for (const sequence of [3, 4, 5]) session.finish(sequence);
    expect(session.take()).toMatchObject({ sequence: 6, acknowledged: 5 });
  });

  it("stop at the window", () => {
    const session = new Session(1);
    for (let sequence = 1; sequence <= 1024; sequence++) {
      expect(session.hasRoom).toBe(true);
      session.take();
    }
    expect(session.hasRoom).toBe(false);
    session.finish(500);
    expect(session.hasRoom).toBe(false);
    session.finish(1);
    expect(session.hasRoom).toBe(true);
  });
});
