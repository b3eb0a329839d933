import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterEach, describe, expect, it, vi } from "vitest";
import { reportFailure } from "../../src/cli/exit-codes.ts";
import { buildProgram } from "./build-program.ts";
import { parseSeconds } from "../../src/cli/value-parsers.ts";
import { freePorts } from "../harness/free-ports.ts";
import { Program, Scratch } from "../harness/program.ts";
import { MAIN } from "../harness/paths.ts";
import { synod } from "../harness/process/separate-members.ts";

const scratch = new Scratch();
afterEach(() => scratch.clean());

const run = (args: readonly string[], cwd = scratch.directory()) => synod(args, {}, cwd);

/** Runs the command in this process, which is a hundred times faster. */
async function parse(args: readonly string[]): Promise<{ code: number; output: string }> {
  let output = "";
  const take = (text: unknown): boolean => {
    output += String(text);
    return true;
  };
  const spies = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, "write").mockImplementation(take));
  try {
    await buildProgram().parseAsync(args, { from: "user" });
    return { code: 0, output };
  } catch (error) {
    const code = reportFailure(error);
    return { code, output };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}

describe("wrong usage ends with exit code 2 and says what is wrong", () => {
  it.each([
    [["dev", "--nodes", "0"], /from 1 to 9/],
    [["dev", "--nodes", "10"], /from 1 to 9/],
    [["dev", "--nodes", "abc"], /from 1 to 9/],
    [["dev", "--nodes", "2.5"], /from 1 to 9/],
    [["lock", "job", "ls", "-l"], /synod lock \[options\] NAME -- COMMAND/],
    [["kv", "del", "--prefix=a/"], /--prefix takes no value/],
    [["dev", "--node", "3"], /unknown option '--node'/],
    [["dev", "explode"], /unknown command 'explode'/],
    [["dev", "kill"], /missing required argument 'name'/],
    [["node", "--name", "n1", "--data", "x"], /--listen/],
    [["node", "--name", "n1", "--data", "x", "--listen", "7001"], /host:port/],
    [["node", "--name", "../n1", "--data", "x", "--listen", "h:1"], /letters, digits/],
    [["kv", "put"], /missing required argument 'key'/],
    [["kv", "get", "k", "--endpoint", "ftp://h:1"], /must be host:port or an http URL/],
    [["kv", "get", "k", "--endpoint", "::1:7400"], /http:\/\/\[::1\]:7400/],
    [["elect", "e", "--health", "localhost:8080"], /must be .* an http URL/],
    [
      ["kv", "put", "cert", "-----BEGIN CERTIFICATE-----\nabc"],
      /'-----BEGIN CERTIFICATE-----…'\nIf it is a value, put --/,
    ],
    [["kv", "put", "k", "v", "--prev-revision", "-1"], /whole number/],
    [["compact", "-1"], /whole number/],
    [["compact", "x"], /whole number/],
    [["lock", "nightly", "--once-in", "2592001", "--", "true"], /from 1 second to 30 days/],
    [["elect", "billing", "--ttl", "0", "--", "true"], /from 1 second to 30 days/],
    [["lock", "nightly", "--once-in", "0.5", "--", "true"], /from 1 second to 30 days/],
    [["dev", "remove"], /missing required argument 'name'/],
    [["dev", "add", "n4", "n5"], /too many arguments/],
    [["member"], /Usage: synod member/],
    [["member", "add"], /missing required argument 'host:port'/],
    [["member", "add", "7001"], /host:port/],
    [["member", "promote", "n4", "--configuration", "x"], /whole number/],
    [["member", "replace", "n4"], /missing required argument 'host:port'/],
    [["member", "remove", "n4", "--force", "yes"], /too many arguments/],
    [["member", "list", "--force"], /unknown option '--force'/],
    [["recover"], /--data/],
    [["explode"], /unknown command 'explode'/],
    [["get", "k"], /unknown command 'get'\n\(Did you mean synod kv get\?\)/],
    [["kv", "list", "--limit", "0"], /1 or more/],
    [["lock", "l", "--ttl", "5 minutes", "--", "true"], /have a unit/],
    [["--endpoint", "h:1", "dev", "list"], /'list' has no option --endpoint/],
    [[], /Usage: synod/],
  ])("%j", async (args, pattern) => {
    const { code, output } = await parse(args);
    expect(output).toMatch(pattern);
    expect(code).toBe(2);
  });

  it("also in a process of its own", async () => {
    expect(await run(["explode"])).toMatchObject({
      code: 2,
      output: expect.stringMatching(/unknown command 'explode'/),
    });
  });
});

describe("a failure ends with exit code 1, an error code, and whether a retry is safe", () => {
  it("if no local cluster is running", async () => {
    for (const args of [
      ["kv", "get", "k"],
      ["status"],
      ["dev", "list"],
      ["dev", "kill", "n1"],
      ["dev", "add"],
      ["dev", "remove", "n1"],
      ["member", "list"],
      ["member", "remove", "n1"],
    ]) {
      const { code, output } = await run(args);
      expect(output).toMatch(/^SYNOD_ERR_UNREACHABLE: No local cluster is running in .*\.synod\/dev/);
      expect(code).toBe(1);
    }
  });

  it("if the endpoint cannot be reached", async () => {
    const [port] = await freePorts(1);
    const runs = [`http://127.0.0.1:${port}`, "http://127.0.0.1:1"].flatMap((endpoint) =>
      ["kv get k", "member remove n1"].map((line) => run([...line.split(" "), "--endpoint", endpoint])),
    );
    for (const { code, output } of await Promise.all(runs)) {
      expect(output).toMatch(
        /^synod: still trying\. .*\nSYNOD_ERR_UNREACHABLE: .*\nNothing was changed\. It is safe to try again\.\n$/,
      );
      expect(code).toBe(1);
    }
  });

  it("if a write has retried in vain", async () => {
    const { code, output } = await run(["kv", "put", "k", "v", "--endpoint", "127.0.0.1:1"]);
    expect(output).toMatch(/\nSYNOD_ERR_UNREACHABLE: .*127\.0\.0\.1:1.* not executed\.\nIt is safe to try again\.\n$/);
    expect(code).toBe(1);
  });

  it("and names the address that it tried, whatever form the endpoint has", async () => {
    const [port] = await freePorts(1);
    const forms = [
      [`127.0.0.1:${port}`, `http://127.0.0.1:${port}`],
      [`http://127.0.0.1:${port}/`, `http://127.0.0.1:${port}`],
      ["127.1.2.3", "http://127.1.2.3:7400"],
      [`[::1]:${port}`, `http://[::1]:${port}`],
    ] as const;
    await Promise.all(
      forms.map(async ([endpoint, url]) =>
        expect((await run(["kv", "get", "--endpoint", endpoint, "--", "-k"])).output).toContain(url),
      ),
    );
  });

  it("if a key cannot be part of a URL", async () => {
    expect((await run(["kv", "get", "..", "--endpoint", "http://127.0.0.1:1"])).output).toMatch(
      /^SYNOD_ERR_BAD_REQUEST/,
    );
  });
});

describe("the endpoint", () => {
  const TRIED = /Cannot reach http:\/\/127\.0\.0\.2:\d+ /;

  it("can come before the command, and one after it takes precedence", async () => {
    const [port] = await freePorts(1, "127.0.0.2");
    const [near, far] = [`127.0.0.2:${port}`, "127.0.0.1:1"];
    const outputs = [
      run(["--endpoint", near, "kv", "get", "k"]),
      run(["kv", "--endpoint", near, "get", "k"]),
      run(["--endpoint", far, "kv", "get", "k", "--endpoint", near]),
    ].map(async (command) => (await command).output);
    for (const output of await Promise.all(outputs)) expect(output).toMatch(TRIED);
  });

  it("is not set if its variable is empty, and can have spaces and a trailing comma", async () => {
    const [port] = await freePorts(1, "127.0.0.2");
    const get = async (SYNOD_ENDPOINT: string): Promise<string> =>
      (await synod(["kv", "get", "k"], { SYNOD_ENDPOINT }, scratch.directory())).output;
    const [empty, untidy] = await Promise.all([get(""), get(` 127.0.0.2:${port}, \n`)]);
    expect(empty).toMatch(/No local cluster is running/);
    expect(untidy).toMatch(TRIED);
  });
});

it("takes durations with a unit", () => {
  expect(["10", "0.5", "500ms", "5m", "1d"].map(parseSeconds)).toEqual([10, 0.5, 0.5, 300, 86_400]);
});

it("ends at SIGTERM as process 1 of a container, where Linux ignores it otherwise", async () => {
  const silent = createServer().listen(0, "127.0.0.1");
  await once(silent, "listening");
  const endpoint = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const asked = once(silent, "connection");
  const first = "data:text/javascript,Object.defineProperty(process, 'pid', { value: 1 })";
  const program = new Program([process.execPath, "--import", first, MAIN, "check", "--endpoint", endpoint]);
  await asked;
  program.child.kill("SIGTERM");
  expect(await program.ended).toBe(143);
  silent.close();
});

it("prints help with exit code 0", async () => {
  const { code, output } = await run(["dev", "up", "--help"]);
  expect(output).toMatch(/--fresh/);
  expect(code).toBe(0);
});
