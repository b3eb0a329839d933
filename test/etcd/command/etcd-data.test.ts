import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { commandsBelow } from "../../../tools/reference/cli.ts";
import { buildProgram } from "../../cli/build-program.ts";
import { startMember } from "../../../src/replica/embedded/index.ts";
import { hasEtcdData } from "../../../src/etcd/process/etcd-data.ts";
import { startNode } from "../../../src/etcd/process/start-node.ts";
import { temporaryDirectory } from "./machine.ts";

const WAL = "0000000000000000-0000000000000000.wal";
const REFUSED = { code: "SYNOD_ERR_ETCD_DATA" };

function directoryWith(file: string): string {
  const directory = temporaryDirectory();
  mkdirSync(dirname(join(directory, file)), { recursive: true });
  writeFileSync(join(directory, file), "");
  return directory;
}

test.for(["member/snap/db", `member/wal/${WAL}`, "member/wal.tmp/0.tmp", "snap/db", `wal/${WAL}`, WAL])(
  "a member refuses a directory with only %s",
  async (file) => {
    const data = directoryWith(file);
    await expect(startNode({ name: "a", data, listen: "127.0.0.1:0" })).rejects.toMatchObject(REFUSED);
    expect(readdirSync(data)).toHaveLength(1);
  },
);

test.for(["member", "member/identity.json", "snap/firefox", "config"])("%s is not etcd's data", (file) => {
  expect(hasEtcdData(directoryWith(file))).toBe(false);
});

test("every command with a data directory refuses etcd's", async () => {
  const data = directoryWith("member/snap/db");
  const commands = commandsBelow(buildProgram()).filter(({ options }) => options.some(({ long }) => long === "--data"));
  expect(commands.map((command) => command.name())).toEqual(expect.arrayContaining(["node", "import", "recover"]));
  for (const command of commands) {
    const flags = command.options
      .filter(({ mandatory, long }) => mandatory && long !== "--data")
      .map(({ long }) => `${long}=${long === "--address" ? "localhost:1" : "n1"}`);
    const words = command.registeredArguments.filter(({ required }) => required).map(() => "n1");
    const path = [command.parent?.name() ?? "", command.name()].filter((name) => name !== "synod");
    const run = buildProgram().parseAsync([...path, ...words, ...flags, "--data", data], { from: "user" });
    await expect(run, path.join(" ")).rejects.toMatchObject(REFUSED);
  }
  expect(readdirSync(data)).toEqual(["member"]);
});

test.for(["synod", "member"])("a member does not start empty above the data directory %s", async (name) => {
  const data = directoryWith(`${name}/identity.json`);
  mkdirSync(join(data, name, "wal"));
  const started = startNode({ name: "a", data, listen: "127.0.0.1:0" }).then((node) => node.stop());
  await expect(started).rejects.toThrow(`--data ${join(data, name)}`);
  expect(readdirSync(data)).toEqual([name]);
});

test.for([
  ["member/snap/db", "has etcd's data"],
  ["synod/identity.json", "synod's data is in"],
] as const)("an embedded member does not start empty beside %s", async ([file, message]) => {
  const data = directoryWith(file);
  const options = { name: "a", data, peers: "a=127.0.0.1:7400", listen: "127.0.0.1:0", key: "5e".repeat(32) };
  await expect(startMember(options).then((member) => member.close())).rejects.toThrow(message);
  expect(readdirSync(data)).toHaveLength(1);
});
