import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { ACCESS_FILE, CA_FILE, fileFingerprint, TLS_FILE } from "../../src/security/access/access-file.ts";
import { acceptTls } from "./accept-tls.ts";
import { selfSigned } from "../../src/security/certificates/self-signed.ts";
import { PROOF_PATH } from "../../src/security/cluster-key/call-proof.ts";
import type { KeyRing } from "../../src/security/cluster-key/key-ring.ts";
import type { Members, NamedBallot, Status } from "../../src/api/types.ts";
import type { BootstrapBody } from "../../src/engine/calls/member-client.ts";
import { answerProof } from "./answer-proof.ts";
import type { SecurityStatus } from "../../src/security/access/security-status.ts";

export interface MemberCall {
  readonly method: string;
  readonly path: string;
  /** The fingerprint of the key that the caller has proved. */
  readonly key: string | null;
  readonly body: Record<string, unknown>;
}

const CREDENTIALS = selfSigned();

type Voters = BootstrapBody["configuration"]["voters"];

/**
 * The parts of a member that the controller calls, over real HTTP and TLS. It accepts a bootstrap record. Tests set
 * what its status shows.
 */
export class FakeMember {
  readonly name: string;
  memberId: string;
  cluster: string | null = null;
  voters: Voters = [];
  role: Status["role"] = "removed";
  archive: Status["archive"];
  leader: { readonly name: string; readonly round: number; readonly memberId: string } | null = null;
  keys: KeyRing | null = null;
  /** The text of a security file in the member's key directory. */
  readFile: (name: string) => string = () => "";
  fence: Status["fence"] = null;
  peers: Status["peers"] = [];
  /** The answer of `GET /v1/members`. Null: derived from the status. */
  members: Members | null = null;
  /** Calls that change something. */
  readonly calls: MemberCall[] = [];
  /** The answer to a change. Null: success. `lost`: the connection breaks. */
  refuse: (call: MemberCall) => { readonly status: number; readonly code: string } | "lost" | null = () => null;
  /** Whether a request never gets an answer. */
  ignores: (path: string) => boolean = () => false;
  readonly #server: Server;
  readonly #streams = new Set<ServerResponse>();
  readonly #waiting = new Set<() => void>();
  readonly #proven = new WeakMap<Socket, string | null>();
  #eventId = 0;

  constructor(name: string, memberId: string) {
    this.name = name;
    this.memberId = memberId;
    this.#server = createServer((request, response) => void this.#serve(request, response));
    acceptTls(this.#server, CREDENTIALS);
  }

  static async start(name: string, memberId: string): Promise<FakeMember> {
    const member = new FakeMember(name, memberId);
    await new Promise<void>((resolve) => member.#server.listen(0, "127.0.0.1", resolve));
    return member;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get streams(): number {
    return this.#streams.size;
  }

  close(): Promise<void> {
    this.#server.closeAllConnections();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  /** Resolves once `holds` returns true. Checks again after every request to this member. */
  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await new Promise<void>((resolve) => this.#waiting.add(resolve));
  }

  /** Sends an event to every open stream; `leaderChanged` says who leads. */
  tell(type: string): void {
    const id = ++this.#eventId;
    const news = type === "leaderChanged" ? this.#leaderNews() : {};
    const data = JSON.stringify({ id, type, member: this.name, timeMs: 0, ...news });
    this.send(`id: ${id}\nevent: ${type}\ndata: ${data}\n\n`);
  }

  /** Writes any text to every open stream. */
  send(text: string): void {
    for (const stream of this.#streams) stream.write(text);
  }

  endStreams(): void {
    for (const stream of this.#streams) stream.destroy();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = "", url: path = "" } = request;
    if (path === PROOF_PATH) return void this.#proven.set(request.socket, answerProof(this.keys, request, response));
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const text = Buffer.concat(chunks).toString("utf8");
    if (this.ignores(path)) return;
    if (path === "/v1/events") this.#stream(response);
    else if (method === "GET")
      answer(response, 200, path === "/v1/members" ? (this.members ?? this.#membersByStatus()) : this.#status());
    else
      this.#change(
        {
          method,
          path,
          key: this.#proven.get(request.socket) ?? null,
          body: text === "" ? {} : (JSON.parse(text) as Record<string, unknown>),
        },
        response,
      );
    for (const wake of [...this.#waiting]) wake();
    this.#waiting.clear();
  }

  #change(call: MemberCall, response: ServerResponse): void {
    this.calls.push(call);
    const refusal = this.refuse(call);
    if (refusal === "lost") return void response.destroy();
    if (refusal !== null)
      return answer(response, refusal.status, { code: refusal.code, message: "refused by the test" });
    if (call.path === "/v1/bootstrap") {
      const { cluster, configuration } = call.body["bootstrap"] as BootstrapBody;
      [this.cluster, this.voters, this.role] = [cluster, configuration.voters, "follower"];
    }
    answer(response, 200, {});
  }

  #stream(response: ServerResponse): void {
    response.writeHead(200, { "content-type": "text/event-stream" }).write("retry: 1000\n\n");
    response.write(`event: leader\ndata: ${JSON.stringify({ type: "leader", ...this.#leaderNews() })}\n\n`);
    this.#streams.add(response);
    response.on("close", () => this.#streams.delete(response));
  }

  #ballot(): NamedBallot {
    const { leader } = this;
    return {
      round: leader?.round ?? 0,
      memberName: leader?.name ?? null,
      memberId: leader?.memberId ?? "0".repeat(32),
    };
  }

  #leaderNews(): object {
    const { cluster, leader, voters } = this;
    const address = voters.find(({ id }) => id === leader?.memberId)?.address ?? null;
    return {
      cluster,
      leader: leader?.name ?? null,
      leaderId: leader?.memberId ?? null,
      address,
      ballot: this.#ballot(),
    };
  }

  #status(): Partial<Status> {
    const { name: member, memberId, cluster, role, fence, keys, leader, voters } = this;
    return {
      name: member,
      id: memberId,
      cluster,
      role,
      fence,
      health: { live: true, ready: true, reason: "ok" },
      keys: keys?.fingerprints ?? [],
      security: this.#security(),
      leader: leader?.name ?? null,
      ballot: this.#ballot(),
      configuration: { voters, learners: [] },
      peers: this.peers,
      ...(this.archive && { archive: this.archive }),
    };
  }

  #security(): SecurityStatus {
    return {
      clients: "Require",
      access: fileFingerprint(this.readFile(ACCESS_FILE)),
      tls: fileFingerprint(this.readFile(TLS_FILE)),
      ca: fileFingerprint(this.readFile(CA_FILE)),
      certificateExpiresMs: Number.MAX_SAFE_INTEGER,
      lastPlainRequestMs: null,
      problems: [],
    };
  }

  #membersByStatus(): Members {
    const members = this.voters.map(({ id, name, address }) => ({
      id,
      name,
      address,
      role: "voter" as const,
      leader: id === this.leader?.memberId,
      behind: 0,
      heardMs: 0,
      caughtUp: true,
      health: { live: true, ready: true, reason: "ok" },
    }));
    return { configuration: 0, pending: this.leader === null ? null : false, members, removed: [] };
  }
}

function answer(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}
