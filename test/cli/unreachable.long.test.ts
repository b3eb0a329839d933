// Walks every command that takes --endpoint. Its first connections are refused, as a network policy engine refuses
// those of a new pod. It must say that it waits, and go on once the cluster can be reached.
import { mkdirSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { Command } from "commander";
import { afterAll, expect, it } from "vitest";
import { takesEndpoint } from "../../src/cli/early-endpoint.ts";
import { buildProgram } from "./build-program.ts";
import { startCluster } from "../../src/local/testing/index.ts";
import { commandsBelow } from "../../tools/reference/cli.ts";
import { freePorts } from "../harness/free-ports.ts";
import { MAIN } from "../harness/paths.ts";
import { Program, Scratch } from "../harness/program.ts";
import { runSynod } from "./run-synod.ts";

const scratch = new Scratch();
const directory = scratch.directory();
const cluster = await startCluster();
afterAll(() => cluster.close().finally(() => scratch.clean()));
const [member = ""] = cluster.endpoints;
await cluster.client.put("p/a", "hello");
mkdirSync(join(directory, "files"));
writeFileSync(join(directory, "export"), (await runSynod(member, ["kv", "export", "p/"])).output);
writeFileSync(
  join(directory, "await-key"),
  `until '${process.execPath}' '${MAIN}' kv get $1 --endpoint ${member} 2>/dev/null; do :; done`,
);

/** The command, its arguments, and something that it prints only if the cluster has answered. */
const COMMANDS: readonly (readonly [string, string, RegExp])[] = [
  ["kv get", "p/a", /hello/],
  ["kv get", "p/a --json", /modRevision/],
  ["kv put", "k v", /revision \d/],
  ["kv del", "k", /revision \d|NOT_FOUND/],
  ["kv list", "p/", /p\/a/],
  ["kv txn", "", /succeeded/],
  ["kv export", "p/", /exportedKeys/],
  ["kv import", "export --yes", /Imported/],
  ["kv diff", "p/ files", /-hello/],
  ["kv apply", "p/ files --yes", /nothing to apply/],
  ["kv history", "p/", /p\/a/],
  ["kv revert", "p/ --revision 999999 --yes --directory reverts-PORT", /FUTURE_REVISION|999999/],
  ["watch", "p/ --current", /hello/],
  ["watch", "p/ -- cat", /hello/],
  ["compact", "999999", /FUTURE_REVISION/],
  ["lock", "job -- echo ran", /^ran/m],
  ["elect", "boss -- echo ran", /^ran/m],
  ["register", "web/PORT registered -- sh await-key web/PORT", /^registered/m],
  ["locks", "", /LOCK|[Nn]o lock/],
  ["lease grant", "", /^[\da-f]+$/m],
  ["lease renew", "abc", /NO_SUCH_LEASE/],
  ["lease revoke", "abc", /NO_SUCH_LEASE/],
  ["lease list", "", /LEASE/],
  ["usage", "", /The load on/],
  ["check", "", /deleted/],
  ["check", "--follow", /^\d{4}-.*writ/m],
  ["member list", "", /leader/],
  ["member add", "127.0.0.1:1", /^SYNOD_ERR_.*127\.0\.0\.1:1\b/m],
  ["member promote", "nobody", /NO_SUCH_MEMBER/],
  ["member remove", "nobody", /NO_SUCH_MEMBER/],
  ["member replace", "nobody 127.0.0.1:1", /NO_SUCH_MEMBER/],
  ["member reset", "0".repeat(32), /^SYNOD_ERR_(?!UNREACHABLE|OUTCOME)/m],
  ["member transfer-leadership", "nobody", /NO_SUCH_MEMBER/],
  ["backup save", "PORT.backup", /Saved and checked/],
  ["backup save", "-", /Wrote \d+ bytes/],
  ["backup run", "archive-PORT", /Saved and checked/],
  ["backup forget", "", /expects no archiver/],
  ["fork clear", "", /fork/],
];

const nameOf = (command: Command): string =>
  (command.parent ? `${nameOf(command.parent)} ${command.name()}` : "").trim();

it("covers every command but `status`, which reports an outage at once", () => {
  const leaves = commandsBelow(buildProgram()).filter((each) => each.commands.length === 0 && takesEndpoint(each));
  expect(new Set([...COMMANDS.map(([name]) => name), "status"])).toEqual(new Set(leaves.map(nameOf)));
});

it.concurrent.for(COMMANDS.flatMap((row) => [1, 2].map((endpoints) => [row[0], row[1], endpoints, row[2]] as const)))(
  "synod %s %s waits for %i refusing endpoints",
  async ([name, words, endpoints, answered], { onTestFinished }) => {
    const ports = await freePorts(endpoints);
    const args = `${name} ${words}`.replaceAll("PORT", `${ports[0]}`).trim().split(" ");
    const SYNOD_ENDPOINT = ports.map((port) => `127.0.0.1:${port}`).join();
    const program = new Program([process.execPath, MAIN, ...args], { SYNOD_ENDPOINT }, directory);
    program.child.stdin?.end('{"then": [{"get": "p/a"}]}');
    const proxy = createServer((socket) =>
      pipeline(socket, connect(Number(new URL(member).port), "127.0.0.1"), socket, () => {}),
    );
    onTestFinished(async () => {
      program.child.kill();
      await program.ended;
      proxy.close();
    });
    await program.says(/(still trying|attempt 1)\. .*\n/);
    program.output = "";
    proxy.listen(ports[0], "127.0.0.1");
    await program.says(answered);
  },
);
