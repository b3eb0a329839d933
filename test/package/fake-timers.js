// tools.long.test.ts runs this in Jest and in Vitest, after lines that define `timers`, `fake` and `load`.
let SynodClient;
let client;

beforeAll(async () => {
  if (process.env.FAKE === "before") fake();
  ({ SynodClient } = await load());
  fake();
  client = new SynodClient();
});
afterAll(() => client.close());

describe.each(["fake", "restored"])("with %s timers", (kind) => {
  const key = crypto.randomUUID();
  beforeAll(() => void (kind === "restored" && timers.useRealTimers()));

  test("writes, and tells a mirror's listener", async () => {
    const mirror = await client.mirror(key);
    await Promise.all([new Promise((resolve) => mirror.onChange(resolve)), client.put(key, "1")]);
    expect(mirror.get(key)).toBe("1");
  });

  test("keeps a lock beyond its TTL, also when the test skips a day", async () => {
    const work = async (lock) => {
      if (kind === "fake") timers.advanceTimersByTime(86_400_000);
      expect(lock.signal.aborted).toBe(false);
      const { revision } = await client.put(key, "2", { ttlMs: 4_000 });
      for await (const { type } of client.watch({ key }, { from: revision })) if (type === "delete") break;
      await lock.client.put(key, "3");
    };
    await client.withLock(key, work, { ttlMs: 3_000 });
  });

  test("fails over, and reports it", async () => {
    const other = new SynodClient({
      endpoints: ["a..b", "127.0.0.1:1", process.env.SILENT, process.env.SYNOD_ENDPOINT],
    });
    await Promise.all([new Promise((resolve) => other.on("connected", resolve)), other.get(key)]);
    await other.close();
  });

  test("times out, and closes while it connects", async () => {
    const other = new SynodClient({ endpoints: [process.env.SILENT], timeoutMs: 50 });
    await expect(other.get(key)).rejects.toMatchObject({ code: "SYNOD_ERR_TIMEOUT" });
    await other.close();
  });
});
