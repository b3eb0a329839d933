import { type Argument, type Command, CommanderError, type Option } from "commander";
import { afterEach, describe, expect, it, vi } from "vitest";
import { forgetEmptyVariables } from "../../../src/cli/process-input.ts";
import { buildProgram } from "../../cli/build-program.ts";
import { VARIABLES } from "../../../src/cli/strict-values.ts";
import { readSettings } from "../../../src/server/process/settings.ts";
import { readEtcdSettings } from "../../../src/etcd/process/settings.ts";

afterEach(() => void vi.unstubAllEnvs());

/** A valid value for each placeholder of the help. */
function sampleOf(taker: Option | Argument): string {
  const shape = "flags" in taker ? taker.flags : `<${taker.name()}>`;
  if (/<(url|urls)>/.test(shape)) return "http://127.0.0.1:1";
  if (shape.includes("host:port")) return "127.0.0.1:1";
  if (shape === "--cluster <id>" || shape === "<member-id>") return "7".repeat(32);
  if (shape === "<prefix>") return "7/";
  if (shape.includes("<level>")) return "warn";
  return shape.includes("<shell>") ? "bash" : "7";
}

/** Options that take names and paths, so no spelling is wrong. All others must refuse a misspelled value. */
const FREE_FORM = /<(file|dir|archive|text|key|member|password|name\[:password\])>|^--(identity|context) /;

function leaves(command: Command, path: readonly string[] = []): { path: readonly string[]; command: Command }[] {
  if (command.commands.length === 0) return [{ path, command }];
  return command.commands.flatMap((inner) => leaves(inner, [...path, inner.name()]));
}

/** Parses a command line without running its command. Returns its flags, or the error that the user sees. */
async function parse(args: readonly string[]): Promise<string | object> {
  const program = buildProgram();
  let outcome: string | object = "";
  const prepare = (command: Command): void => {
    command.configureOutput({ writeErr: (text) => void (outcome += text) });
    if (command.commands.length === 0) command.action(() => void (outcome = command.opts()));
    command.commands.forEach(prepare);
  };
  prepare(program);
  // The command of a lock comes last, after the options that a test has added.
  const line = args[0] === "lock" && !args.includes("--") ? [...args, "--", "true"] : args;
  await program.parseAsync(line, { from: "user" }).catch((error: unknown) => {
    if (!(error instanceof CommanderError)) outcome = String(error);
  });
  return outcome;
}

/** The error, and the line that points to the help. */
const ONE_SENTENCE = /^error: .*\nRun '.* --help' for usage\.\n$/;

const isForKubernetes = ({ helpGroupHeading }: Option): boolean => helpGroupHeading === "On Kubernetes:";

/** The shortest valid command line, without the option `left`. */
function validArguments(command: Command, left?: Option): string[] {
  if (left !== undefined && isForKubernetes(left)) return left.long === "--kubernetes" ? [] : ["--kubernetes", "demo"];
  // A member needs either an address or --peers, so neither is mandatory. A directory and --kubernetes are alike.
  const isNeeded = (option: Option): boolean =>
    option.mandatory ||
    (command.options.some(isForKubernetes) && ["--data", "--name"].includes(option.long ?? "")) ||
    (command.name() === "node" && option.long === "--listen") ||
    (option.long === "--address" && left?.long !== "--peers");
  const options = command.options.filter((option) => isNeeded(option) && option !== left);
  return [
    ...command.registeredArguments
      .filter((argument) => argument.required && argument.name() !== "command")
      .map(sampleOf),
    ...options.flatMap((option) => [option.long as string, sampleOf(option)]),
  ];
}

/** Commands share many options. One walk for each distinct option is enough. */
function distinctOptions(): { line: string[]; option: Option }[] {
  const all = leaves(buildProgram()).flatMap(({ path, command }) =>
    command.options
      .filter(({ required }) => required)
      .map((option) => ({ line: [...path, ...validArguments(command, option)], option })),
  );
  return [
    ...new Map(all.map((each) => [`${each.line[0]} ${each.option.flags} ${each.option.description}`, each])).values(),
  ];
}

async function notRefused(lines: readonly (readonly string[])[]): Promise<string[]> {
  const faults = [];
  for (const line of lines) {
    const outcome = await parse(line);
    if (typeof outcome !== "string" || !ONE_SENTENCE.test(outcome)) faults.push(JSON.stringify({ line, outcome }));
  }
  return faults;
}

describe("the command line gives one sentence, and runs nothing", () => {
  it("but not for the lines that the following tests spoil", async () => {
    for (const { path, command } of leaves(buildProgram()))
      expect(await parse([...path, ...validArguments(command)]), path.join(" ")).toBeTypeOf("object");
  });

  it("for an empty, misspelled, missing or second value of any option", async () => {
    const lines = distinctOptions().flatMap(({ line, option }) => {
      const [flag, sample] = [option.long as string, sampleOf(option)];
      const wrong = [
        ...(flag === "--value" ? [] : [""]),
        ...(FREE_FORM.test(option.flags) ? [] : ["verb/ose?"]),
        ...(/--(value|password|lock-key|key|endpoint) /.test(option.flags) ? [] : [`${sample}\r\n`, "--help"]),
      ];
      return [...wrong.map((value) => [...line, flag, value]), [...line, flag, sample, flag, sample]];
    });
    expect(await notRefused(lines)).toEqual([]);
  });

  it("for an empty argument that names something", async () => {
    const lines = leaves(buildProgram()).flatMap(({ path, command }) =>
      command.registeredArguments.flatMap((argument, index) =>
        ["value", "prefix", "command"].includes(argument.name())
          ? []
          : [[...path, ...validArguments(command).toSpliced(index, argument.required ? 1 : 0, "")]],
      ),
    );
    expect(await notRefused(lines)).toEqual([]);
  });

  it("for a value that would become another one", async () => {
    const lines = [
      ["status", "--endpoint", "7400"],
      ["status", "--endpoint", "https://proxy.example/synod"],
      ["status", "--endpoint", "http://root:secret@127.0.0.1:1"],
      ["--endpoint", "", "status"],
      ["--kubernetes", "", "status"],
      ["kv", "put", "k", "v", "--idempotency-key", "é"],
      ["kv", "put", "k", "v", "--idempotency-key", "once "],
      ["lock", "l", "--wait", "5", "--no-wait", "--", "true"],
      ["lock", "--", "nice", "true"],
      ["lock", "l", "echo", "--wait", "5"],
      ["elect", "--", "nice", "true"],
      ["register", "k", "--", "sleep", "1"],
    ];
    expect(await notRefused(lines)).toEqual([]);
  });

  it("for an address that no other member could dial", async () => {
    const wrong = ["0.0.0.0:7400", "[::]:7400", "10.0.0.1:0", "h/x:7400", "root@h:7400"];
    const options = distinctOptions().filter(({ option }) => option.long?.endsWith("address"));
    const lines = [
      ...options.map(({ line, option }) => [...line, option.long as string]),
      ["member", "add"],
      ["member", "replace", "a"],
    ];
    expect(options.length).toBeGreaterThanOrEqual(3);
    expect(await notRefused(lines.flatMap((line) => wrong.map((address) => [...line, address])))).toEqual([]);
  });

  it("for a password in any URL, which would be dropped or published", async () => {
    const options = distinctOptions().filter(({ option }) => /<urls?>/.test(option.flags));
    const lines = options.map(({ line, option }) => [...line, option.long as string, "http://root:secret@h:1"]);
    expect(await notRefused(lines)).toEqual([]);
  });

  it("for a malformed variable of any option", async () => {
    for (const { line, option } of distinctOptions()) {
      if (option.envVar === undefined || FREE_FORM.test(option.flags)) continue;
      vi.stubEnv(option.envVar, "verb/ose?");
      expect(await notRefused([line])).toEqual([]);
      vi.unstubAllEnvs();
    }
  });

  it.each(VARIABLES)("for a misspelled %s", async (name) => {
    vi.stubEnv(name, undefined);
    vi.stubEnv(`${name}S`, "1");
    expect(await parse(["status"])).toContain(`${name}S (did you mean ${name}?)`);
  });

  it("for an empty lock, which would let the write through without its guard", async () => {
    vi.stubEnv("SYNOD_LOCK_KEY", "");
    vi.stubEnv("SYNOD_FENCING_TOKEN", "");
    forgetEmptyVariables();
    expect(await notRefused([["kv", "put", "k", "v"]])).toEqual([]);
  });
});

it("the list of variables has those of all options, and leaves those of Kubernetes alone", async () => {
  const ofOptions = leaves(buildProgram()).flatMap(({ command }) => command.options.map(({ envVar }) => envVar ?? ""));
  expect(VARIABLES).toEqual(expect.arrayContaining([...new Set(ofOptions)].filter((name) => name.startsWith("SYNOD"))));
  for (const name of ["SYNOD_PORT", "SYNOD_SERVICE_HOST", "SYNOD_SECRET"]) vi.stubEnv(name, "1");
  expect(await parse(["status"])).toBeTypeOf("object");
});

it.each([
  ["1", true],
  ["true", true],
  ["0", false],
  ["false", false],
  ["", null],
  ["ture", null],
])("SYNOD_SECURE=%s means %s", async (value, secure) => {
  vi.stubEnv("SYNOD_SECURE", value);
  forgetEmptyVariables();
  const outcome = await parse(["node", "--name", "a", "--data", "d", "--listen", "localhost:1"]);
  expect(outcome).toEqual(secure === null ? expect.stringMatching(ONE_SENTENCE) : expect.objectContaining({ secure }));
});

it.each([
  [["--listen", "h:1"], expect.objectContaining({ keyDir: "key" })],
  [["--peers", "a=h:1"], expect.objectContaining({ keyDir: "key" })],
  [["--listen", "h:1", "--key-dir", "other"], expect.objectContaining({ keyDir: "other" })],
  [["--peers", "a=h:1", "--without-key"], expect.stringMatching(/^error: .*SYNOD_KEY_DIR/)],
])("with SYNOD_KEY_DIR and %j, a member never starts without a key", async (flags, outcome) => {
  vi.stubEnv("SYNOD_KEY_DIR", "key");
  expect(await parse(["node", "--name", "a", "--data", "d", ...flags])).toEqual(outcome);
});

it("a restore puts the access rules where SYNOD_KEY_DIR makes the member look for them", async () => {
  vi.stubEnv("SYNOD_KEY_DIR", "key");
  const local = ["file", "--name", "a", "--data", "d", "--peers", "a=h:1"];
  expect(await parse(["backup", "restore", ...local])).toMatchObject({ keyDir: "key" });
  expect(await parse(["backup", "restore", "--kubernetes", "demo"])).toBeTypeOf("object");
});

it("a member refuses a number of bytes as its MiB of memory", async () => {
  await expect(readSettings({ listen: "h:1", memoryMib: 512 * 1024 * 1024 })).rejects.toThrow("at most");
});

it.each([
  { etcdTrustedCaFile: "ca.crt" },
  { etcdListen: "h:1", etcdCertFile: "tls.crt" },
  { etcdListen: "h:1", etcdProgressMs: 0 },
  { etcdListen: "h:1", etcdMaxTxnOps: 10_241 },
  { etcdListen: "h:1", etcdMaxRequestBytes: 0 },
])("a member refuses %j before it creates its directory", async (options) => {
  await expect(readEtcdSettings(options)).rejects.toThrow("--etcd-");
});
