import { execFile } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Cluster, startCluster } from "../../src/local/testing/index.ts";

let cluster: Cluster;
beforeAll(async () => void (cluster = await startCluster()));
afterAll(() => cluster.close());

/** Resolves when the program has ended by itself. */
function run(body: string, endpoints = cluster.endpoints): Promise<{ stdout: string; stderr: string }> {
  const program = `import { SynodClient } from "synod";
    import { setTimeout as pause } from "node:timers/promises";
    const synod = new SynodClient({ endpoints: ${JSON.stringify(endpoints)} });
    const stall = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    ${body}`;
  return promisify(execFile)(process.execPath, ["--conditions=synod-source", "--input-type=module", "-e", program]);
}

describe.concurrent("a program", () => {
  it("keeps its lock after close() for longer than the TTL", async () => {
    const output = await run(`await synod.withLock("drains", async ({ client }) => {
      void synod.close();
      await pause(7000);
      await client.put("drains/after", "");
    }, { ttlMs: 4000 })`);
    expect(output).toEqual({ stdout: "", stderr: "" });
  });

  it.for([
    ["a signal handler", `process.once("SIGTERM", exit); process.kill(process.pid)`],
    ["a handler of rejections", `process.once("unhandledRejection", exit); Promise.reject(new Error())`],
    ["a handler of exceptions", `process.once("uncaughtException", exit); setTimeout(() => { throw 1 })`],
    ["await using", `setTimeout(async () => { { await using _ = synod; } process.exit(); })`],
  ] as const)("finishes and records its tick if %s closes the client", async ([name, close]) => {
    const output = await run(`const exit = () => synod.close().then(() => process.exit());
      await synod.oncePerTick("${name}", async ({ client }) => {
        ${close};
        await pause(2000);
        await client.withSemaphore("inner", () => console.log("done"), { limit: 4 });
      }, { everyMs: 3600000 })`);
    expect(output).toEqual({ stdout: "done\n", stderr: "" });
    expect(await cluster.client.oncePerTick(name, () => {}, { everyMs: 3_600_000 })).toBe(false);
  });

  it.for([
    [0, "true"],
    [7, "7"],
  ])("runs an execSync once that outlasts the TTL and exits with %i", async ([code, result]) => {
    const { stdout } = await run(`import { execSync } from "node:child_process";
      const job = () => execSync("echo ran; sleep 4; exit ${code}", { stdio: "inherit" });
      for (const _ of [1, 2])
        console.log(String(await synod.oncePerTick("sync${code}", job, { everyMs: 3600000, ttlMs: 3000 }).catch((e) => e.status)))`);
    expect(stdout).toBe(`ran\n${result}\nfalse\n`);
  });

  it("closes its test cluster although a function never returns", async () => {
    const own = await startCluster();
    own.client.on("warning", () => {});
    const { promise: started, resolve } = Promise.withResolvers<AbortSignal>();
    void own.client.withLock("hangs", ({ signal }) => new Promise(() => resolve(signal)));
    await started.then(() => own.close());
    expect((await started).aborted).toBe(true);
  });

  it("ends without close(), whatever it has used", async () => {
    const output = await run(`await synod.update("a", () => "1");
      (await synod.mirror("a")).close();
      await (await synod.register("b", "")).close();
      await (await synod.keepLease()).close();
      await synod.withLock("c", ({ client }) => client.mirror("a").then(() => pause(100)));
      await synod.oncePerTick("d", () => {}, { everyMs: 1000 });
      for await (const leader of synod.watchLeader("c")) break;
      await synod.put("e", "", { ttlMs: 1000 });
      for await (const { type } of synod.watch("e", { from: 1 })) if (type === "delete") break;
      console.log("expired");`);
    expect(output).toEqual({ stdout: "expired\n", stderr: "" });
  });

  it("ends although its members never answer", async () => {
    await using silent = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
    await once(silent, "listening");
    const endpoint = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const { stdout } = await run(`await synod.get("a", { timeoutMs: 700 }).catch(({ code }) => console.log(code))`, [
      endpoint,
      endpoint,
      endpoint,
    ]);
    expect(stdout).toBe("SYNOD_ERR_TIMEOUT\n");
  });

  it("prints that a host name is wrong", async () => {
    const { stderr } = await run(
      `process.on("warning", () => synod.close()); await synod.whileLeading("a", () => {})`,
      ["wrong.invalid"],
    );
    expect(stderr).toMatch(/SynodWarning: No member .*wrong\.invalid/);
  });

  it("keeps leading after a stall of a third of the TTL, right before a renewal", async () => {
    const output = await run(`await synod.whileLeading("stalls", async ({ client, signal, confirm }) => {
      await pause(3000);
      stall(3333);
      await confirm();
      await client.put("stalls/after", "");
      console.log(signal.aborted);
    })`);
    expect(output).toEqual({ stdout: "false\n", stderr: "" });
  });

  it("loses a lock if it hangs, even if the function then returns at once", async () => {
    const { stdout } = await run(`await synod.withLock("hangs", () => stall(3000), { ttlMs: 2000 })
      .catch(({ code }) => console.log(code))`);
    expect(stdout).toBe("SYNOD_ERR_LOCK_LOST\n");
  });
});
