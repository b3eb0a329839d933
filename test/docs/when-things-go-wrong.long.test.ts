import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { SynodClient } from "../../src/index.ts";
import { STEP_TIMEOUT_MS } from "../harness/process/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { end } from "../backup/archiver/archiving.ts";
import { Operator } from "./operator.ts";
import { BLOCKS } from "./snippets/blocks.ts";

const blocks = BLOCKS.filter(({ page }) => page === "docs/how-to/when-things-go-wrong.md");
const NAMES = ["a", "b", "c"];
const KEYS = 40;

it("the local commands of the page lead through all three disasters", { timeout: 240_000 }, async () => {
  const commands = blocks
    .filter(({ language, code }) => language === "sh" && !/--kubernetes|kubectl|helm /.test(code))
    .flatMap(({ code }) =>
      code
        .replaceAll("\\\n", "")
        .trim()
        .split(/(?: &&)?\n\s*/),
    );
  const endpoints = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const peers = `--peers ${NAMES.map((name, index) => `${name}=${endpoints[index]}`).join()}`;
  /** All members share this machine, so only their addresses and directories differ from the page. */
  const on = (name: string, command = `${commands.shift()}`): string =>
    person.adapt(command, name).replace(/--peers \S+/, peers);
  const person = new Operator({ SYNOD_ENDPOINT: endpoints.join() }, [...NAMES, "backups"]);
  const start = () =>
    NAMES.map((name) => person.serve(`synod node --name ${name} --data ${name}/member --key-dir key ${peers}`));
  let running = start();
  const lose = async (names: readonly string[]): Promise<void> => {
    await Promise.all(running.map((program) => end(program, "SIGKILL")));
    for (const name of names) rmSync(join(person.directory, name, "member"), { recursive: true });
  };
  const connect = (): SynodClient => new SynodClient({ endpoints, timeoutMs: STEP_TIMEOUT_MS });
  const expectKeys = async (): Promise<void> => {
    await using fresh = connect();
    expect((await fresh.range("config/")).count).toBe(KEYS);
  };
  await using client = connect();
  const archived = async (): Promise<void> => {
    const { revision } = await client.range("config/");
    await expect
      .poll(async () => (await client.status()).archive?.revision, { timeout: STEP_TIMEOUT_MS })
      .toBe(revision);
  };
  for (let key = 1; key <= KEYS; key++) await client.put(`config/${key}`, "value");
  running.push(person.serve("synod backup run backups/demo --key-dir key"));
  await archived();

  await client.delete({ prefix: "config/" });
  const printed = `${blocks.find(({ code }) => code.startsWith("revision"))?.code}`.split("\n");
  const lines = printed.filter((line) => !/^Time:|…/.test(line));
  expect((await person.run(on("a"))).split("\n")).toEqual(expect.arrayContaining(lines));
  await person.answer(on("a"));
  await expectKeys();
  await client.compact((await client.delete({ prefix: "config/" })).revision);
  expect(await person.run(on("a"))).toContain("the archive gave");
  await person.answer(on("a"));
  await expectKeys();
  await archived();
  await person.run(`synod kv get config/1 --endpoint ${endpoints[0]}`);

  await lose(["b", "c"]);
  running = start();
  await expect
    .poll(() => person.run(`synod status --endpoint ${endpoints[0]}`), { timeout: STEP_TIMEOUT_MS })
    .toMatch(/^b +notBootstrapped.*^c +notBootstrapped.*cannot reach a majority.*synod recover/ms);
  await lose(["b", "c"]);
  const recover = on("a");
  await person.answer(recover, undefined, 1, "n");
  expect(await person.answer(recover)).toMatch(/At risk:.*\[y\/N\].*a\/member\/replaced-/s);
  // Somebody who has interrupted it cannot know how far it got.
  await person.answer(recover);
  await person.run(on("a"));
  running = start();
  await expectKeys();

  await lose(NAMES);
  await person.run(on("a"));
  for (const command of commands.splice(0, 2)) for (const name of NAMES) await person.run(on(name, command));
  running = start();
  await expectKeys();
  expect(commands).toEqual([]);
});
