import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { MAX_RANGE_LIMIT } from "../../src/api/client-protocol.ts";
import { FakeService } from "../server/http/fake-service.ts";
import { startApi } from "../server/http/fixture.ts";
import { MAIN } from "../harness/paths.ts";
import { Program, Scratch } from "../harness/program.ts";
import { kv } from "./run-synod.ts";

describe("synod kv in scripts", () => {
  it("uses different exit codes for a missing key, a failed condition and an unreachable cluster", async () => {
    const { url, service } = await startApi();
    service.change(["taken"], "1");
    const codes = [
      kv(url, ["get", "missing"]),
      kv(url, ["get", "missing", "--json"]),
      kv(url, ["put", "taken", "2", "--prev-revision", "0"]),
      kv("http://127.0.0.1:1", ["get", "missing"]),
    ].map(async (command) => (await command).code);
    expect(await Promise.all(codes)).toEqual([20, 20, 21, 1]);
  });

  it("follows the redirect of a proxy for a read", async () => {
    const { url, service } = await startApi();
    await using proxy = createServer((request, response) =>
      response.writeHead(308, { location: url + request.url }).end(),
    ).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    service.change(["greeting"], "hello");
    expect((await kv(endpoint, ["get", "greeting"])).output.toString()).toBe("hello");
  });

  it("does not continue a list in a cluster that has replaced the first one while the reader was slow", async () => {
    const keys = Array.from({ length: MAX_RANGE_LIMIT + 1 }, (_, index) => `k${index}`);
    const member = (letter: string, port = 0) => {
      const service = Object.assign(new FakeService(), { cluster: letter.repeat(32) });
      for (const key of keys) service.change([key], letter.repeat(1_000));
      return startApi({}, service, port);
    };
    const old = await member("a");
    const child = spawn(process.execPath, [MAIN, "kv", "list", "--values", "--limit=99999", `--endpoint=${old.url}`]);
    onTestFinished(() => void child.kill());
    const moved = new Promise<void>((resolve) =>
      child.stderr.on("data", (part: Buffer) => part.includes("has taken the place") && resolve()),
    );
    await once(child.stdout, "readable");
    await old.api.close();
    await member("b", old.port);
    await moved;
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, "close")]);
    expect({ code, isMixed: output.includes("bbb") }).toEqual({ code: 1, isMixed: false });
  });

  it("stores standard input byte for byte, and gives the same bytes back", async () => {
    const { url } = await startApi();
    const value = Buffer.from([0xff, 0x00, 0x0d, 0x0a, 0x1b, 0x0a]);
    expect(await kv(url, ["put", "binary", "-"], value)).toMatchObject({ code: 0 });
    expect((await kv(url, ["get", "binary"])).output).toEqual(value);
  });

  it("takes a dash after -- as the value, and leaves standard input alone", async () => {
    const { url } = await startApi();
    for (const args of [
      ["--", "a", "-"],
      ["b", "--", "-"],
    ]) {
      expect(await kv(url, ["put", ...args], "the next line")).toMatchObject({ code: 0 });
      expect(String((await kv(url, ["get", args.find((word) => word !== "--") ?? ""])).output)).toBe("-");
    }
  });

  it("does not replace a value with nothing when its standard input is empty", async () => {
    const { url, service } = await startApi();
    service.change(["cert"], "precious");
    const { code, errors } = await kv(url, ["put", "cert"]);
    expect(errors).toMatch(/^SYNOD_ERR_BAD_REQUEST: Standard input is empty\. Nothing was changed\..* need -i /);
    expect(code).toBe(1);
    expect(await (await fetch(`${url}/v1/kv/cert`)).text()).toBe("precious");
    expect(await kv(url, ["put", "cert", ""])).toMatchObject({ code: 0 });
    expect(await (await fetch(`${url}/v1/kv/cert`)).text()).toBe("");
  });

  it("refuses an argument that Node.js has garbled because it is not UTF-8", async () => {
    const { url } = await startApi();
    const script = `exec "$@" "$(printf '\\377')"`;
    const child = spawn("sh", ["-c", script, "sh", process.execPath, MAIN, "kv", "put", "--endpoint", url, "key"]);
    expect(await text(child.stderr)).toMatch(/^SYNOD_ERR_BAD_REQUEST: An argument is not valid UTF-8\. Nothing/);
    expect((await fetch(`${url}/v1/kv/key`)).status).toBe(404);
  });

  it("lists as many keys as asked for, although large values take several answers", async () => {
    const { url, service } = await startApi();
    for (const key of ["a", "b", "c", "d"]) service.change([key], "v".repeat(1_500_000));
    const [table, documents] = await Promise.all([kv(url, ["list", "--limit", "3"]), kv(url, ["list", "--json"])]);
    expect(table.output.toString().match(/^\w(?= )/gm)).toEqual(["a", "b", "c"]);
    expect(table.errors).toMatch(/^There are more keys/);
    const items = documents.output.toString().trimEnd().split("\n");
    expect(items.map((line) => (JSON.parse(line) as { key: string }).key)).toEqual(["a", "b", "c", "d"]);
    expect(documents.errors).toBe("");
  });

  it.runIf(existsSync("/dev/full"))("says in one sentence that it cannot write output (needs /dev/full)", async () => {
    const { url, service } = await startApi();
    service.change(["key"], "value");
    const full = openSync("/dev/full", "w");
    const env = { ...process.env, SYNOD_ENDPOINT: url };
    const child = spawn(process.execPath, [MAIN, "kv", "get", "key"], { env, stdio: ["ignore", full, "pipe"] });
    closeSync(full);
    const ended = new Promise((resolve) => child.once("close", resolve));
    expect(await text(child.stderr as NodeJS.ReadableStream)).toMatch(
      /^SYNOD_ERR_DISK: Cannot write the output: .*\n$/,
    );
    expect(await ended).toBe(1);
  });

  it("fails if only a part of a value fits into the output file", async () => {
    const { url, service } = await startApi();
    service.change(["cert"], "x".repeat(6_000));
    const scratch = new Scratch();
    onTestFinished(() => scratch.clean());
    // A limit on the size of files causes a short write, as a disk does that fills up.
    const command = ["sh", "-c", 'ulimit -f 4; "$0" "$1" kv get cert > file', process.execPath, MAIN];
    const program = new Program(command, { SYNOD_ENDPOINT: url }, scratch.directory());
    expect([await program.ended, program.output]).toEqual([1, expect.stringMatching(/^SYNOD_ERR_DISK: .*\n$/)]);
  });
});
