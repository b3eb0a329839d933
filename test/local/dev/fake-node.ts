// Stands in for a real member in tests of the manager: the same command line and HTTP API, but no consensus.
//   FAKE_LEADER=name   this member claims to lead once it is bootstrapped
//   FAKE_CRASH=name    this member exits at once
//   FAKE_DEAF=name     this member ignores SIGTERM
// The list of members is kept in files `member-NAME` next to the data directories. If there is a file `refusal`, every
// change of members fails with the error code in it.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { KeyRing } from "../../../src/security/cluster-key/key-ring.ts";
import { acceptTls } from "../../support/accept-tls.ts";
import { selfSigned } from "../../../src/security/certificates/self-signed.ts";
import { PROOF_PATH } from "../../../src/security/cluster-key/call-proof.ts";
import { readKeyDir } from "../../../src/security/cluster-key/key-directory.ts";
import { runNodeProcess } from "../../../src/server/process/run.ts";
import { answerProof } from "../../support/answer-proof.ts";

const { values } = parseArgs({
  strict: false,
  options: {
    name: { type: "string" },
    data: { type: "string" },
    listen: { type: "string" },
    "peers-file": { type: "string" },
    "key-dir": { type: "string" },
    "stop-with-parent": { type: "boolean" },
  },
});
const name = String(values["name"]);
const data = String(values["data"]);
const [host = "", port = ""] = String(values["listen"]).split(":");
const keys = "key-dir" in values ? new KeyRing(await readKeyDir(String(values["key-dir"]))) : null;
const identityFile = join(data, "identity.json");

interface Identity {
  id: string;
  cluster: string | null;
}

if (process.env["FAKE_CRASH"] === name) {
  process.stderr.write("I was told to crash\n");
  process.exit(3);
}
if (process.env["FAKE_DEAF"] === name) process.on("SIGTERM", () => process.stderr.write("I do not stop\n"));

mkdirSync(data, { recursive: true });
if (!existsSync(identityFile)) save({ id: randomBytes(16).toString("hex"), cluster: null });
const identity = JSON.parse(readFileSync(identityFile, "utf8")) as Identity;
const streams = new Set<ServerResponse>();
const events: object[] = [];
let nextId = Date.now() * 1000;

function save(value: Identity): void {
  writeFileSync(identityFile, JSON.stringify(value));
}

function publish(type: string, fields: object): void {
  const event = { ...fields, id: nextId++, timeMs: Date.now(), memberName: name, type };
  events.push(event);
  for (const stream of streams) stream.write(frame(event));
}

function frame(event: object): string {
  const { id, type } = event as { id: number; type: string };
  return `id: ${id}\nevent: ${type}\ndata: ${JSON.stringify(event)}\n\n`;
}

function lead(): void {
  if (identity.cluster === null || process.env["FAKE_LEADER"] !== name) return;
  const ballot = { round: 1, memberName: name, memberId: identity.id };
  publish("campaignStarted", { ballot });
  publish("electionWon", { ballot, fromSlot: 1 });
  publish("leaderReady", { ballot });
}

function status(): object {
  const leads = identity.cluster !== null && process.env["FAKE_LEADER"] === name;
  return {
    name,
    id: identity.id,
    cluster: identity.cluster,
    role: leads ? "leader" : "follower",
    leader: null,
    ballot: { round: 1, memberName: name, memberId: identity.id },
    chosen: 7,
    leaderChanges: 1,
    applied: 7,
    revision: 3,
    configuration: { voters: [], learners: [], removed: [] },
    peers: [],
    fence: null,
    keys: [],
    diskFull: false,
    cpuThrottled: 0,
    version: "fake",
  };
}

interface FakeMember {
  id: string;
  name: string;
  address: string;
  role: string;
  caughtUp: boolean;
}

const shared = (file: string): string => join(dirname(data), file);

function members(): FakeMember[] {
  const files = readdirSync(dirname(data)).filter((file) => file.startsWith("member-"));
  return files.sort().map((file) => JSON.parse(readFileSync(shared(file), "utf8")) as FakeMember);
}

function saveMember(member: FakeMember): void {
  writeFileSync(shared(`member-${member.name}`), JSON.stringify(member));
}

/** The routes that change members: they only edit the list. */
async function changeMembers(
  { method, url = "" }: IncomingMessage,
  body: string,
): Promise<{ readonly added?: string }> {
  const [, , , id = ""] = (url.split("?")[0] ?? "").split("/");
  const known = members().find((member) => member.id === id);
  if (method === "DELETE" && known !== undefined) rmSync(shared(`member-${known.name}`));
  if (method !== "POST") return {};
  if (known !== undefined) {
    saveMember({ ...known, role: "voter" });
    return {};
  }
  const { address } = JSON.parse(body) as { address: string };
  const newMember = (await (await fetch(`http://${address}/v1/bootstrap`)).json()) as { id: string; name: string };
  saveMember({ id: newMember.id, name: newMember.name, address, role: "learner", caughtUp: true });
  return { added: newMember.id };
}

async function answerMembership(request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (request.method !== "GET" && existsSync(shared("refusal"))) {
    return void response
      .writeHead(409)
      .end(JSON.stringify({ code: readFileSync(shared("refusal"), "utf8"), message: "refused by a fake" }));
  }
  const changed = await changeMembers(request, (await buffer(request)).toString());
  response.end(JSON.stringify({ configuration: 1, pending: false, members: members(), removed: [], ...changed }));
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const route = `${request.method} ${request.url}`;
  if (request.url === PROOF_PATH) {
    answerProof(keys, request, response);
  } else if (route === "POST /v1/bootstrap") {
    const body = JSON.parse((await buffer(request)).toString()) as { bootstrap: { cluster: string } };
    identity.cluster = body.bootstrap.cluster;
    save(identity);
    saveMember({ id: identity.id, name, address: `${host}:${port}`, role: "voter", caughtUp: true });
    response.end(JSON.stringify({ name, ...identity }));
    lead();
  } else if (route === "GET /v1/bootstrap") {
    response.end(JSON.stringify({ name, ...identity, machine: "store", newestStateVersion: 1 }));
  } else if (route === "POST /v1/peers") {
    response.end(JSON.stringify({ unreachable: [] }));
  } else if (route === "GET /v1/status") {
    response.end(JSON.stringify(status()));
  } else if (route === "GET /v1/events") {
    response.writeHead(200, { "content-type": "text/event-stream" });
    response.write(": hello\n\n");
    if (request.headers["last-event-id"] !== undefined) for (const event of events) response.write(frame(event));
    streams.add(response.on("close", () => streams.delete(response)));
  } else if (request.url?.startsWith("/v1/members") === true) {
    await answerMembership(request, response);
  } else if (route === "GET /args") {
    response.end(JSON.stringify(process.argv.slice(2)));
  } else {
    response.writeHead(404).end();
  }
}

await runNodeProcess(
  async () => {
    const server = createServer((request, response) => void answer(request, response));
    acceptTls(server, selfSigned());
    await new Promise<void>((resolve) => server.listen(Number(port), host, resolve));
    lead();
    return {
      url: `http://${host}:${port}`,
      stopTimeoutMs: () => 5_000,
      stop: async () => {
        if (process.env["FAKE_DEAF"] === name) await new Promise(() => {});
        server.closeAllConnections();
        await new Promise((resolve) => server.close(resolve));
      },
    };
  },
  { name, stopWithParent: values["stop-with-parent"] === true },
);
