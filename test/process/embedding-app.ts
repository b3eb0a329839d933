// An application with a member inside. Each request to its port writes once, and is answered with the number of writes.
import { createServer } from "node:http";
import { type MemberOptions, startMember } from "../../src/replica/embedded/index.ts";
import { defineMachine, startReplica } from "../../src/replica/index.ts";

const [mode, port, json = ""] = process.argv.slice(2);
const options = JSON.parse(json) as MemberOptions;
const limit = { timeoutMs: 1_000 };
const counter = defineMachine({ initial: { count: 0 }, apply: (state, by: number) => (state.count += by) });
const member = await (mode === "startMember" ? startMember(options) : startReplica(counter, options));
void member.failed.then(() => process.exit(1));

async function write(): Promise<number> {
  return "client" in member ? (await member.client.put("k", "v", limit)).revision : member.execute(1, limit);
}

createServer((_, response) =>
  write().then(
    (revision) => response.end(JSON.stringify({ revision })),
    (error) => response.writeHead(503).end(String(error)),
  ),
)
  .listen(Number(port), "127.0.0.1")
  .on("error", () => {});
