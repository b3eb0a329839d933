import { refusalError } from "../../../src/api/refusal.ts";
import { SynodError } from "../../../src/base/errors/synod-error.ts";
import type { ClientConnection } from "../../../src/client/connection.ts";
import { type Answer, Operation, type Work } from "../../../src/client/operation.ts";
import { RawClient } from "../../../src/client/raw-client.ts";
import { rootScope } from "../../../src/client/scope.ts";
import { Client } from "../../../src/client/scoped-client.ts";
import { Session } from "../../../src/client/session.ts";
import { encodeCommand } from "../../../src/store/commands.ts";
import type { StoreMember } from "../../../src/store/member/store-member.ts";
import { finish } from "../../../src/store/steps.ts";
import type { FastClock } from "./fast-clock.ts";

type Done = (outcome: Answer | SynodError) => void;

/** Passes the calls of the real client to a member without a socket. It retries nothing, and opens no watch. */
export class DirectCalls {
  readonly client: Client<string>;
  readonly #clock: FastClock;
  readonly #connection: Pick<ClientConnection, "read" | "write">;
  #session: Session | null = null;

  constructor(clock: FastClock, member: StoreMember) {
    this.#clock = clock;
    this.#connection = {
      write: (command, done) => member.writes.submit(command, done),
      read: (query, _, done) => member.read((error) => done(error ?? finish(member.state.answerInSteps(query)))),
    };
    const raw = new RawClient({ endpoints: ["127.0.0.1:1"], credentials: false, clock });
    void raw.calls.close();
    raw.calls.run = (work) => this.#run(work);
    raw.untilChanged = () => new Promise(() => {});
    this.client = new Client(rootScope(raw));
  }

  write(command: Uint8Array): Promise<Answer> {
    return this.#answer((done) => this.#connection.write(command, done));
  }

  /** The next call counts as that of another process. One that was killed leaves its session open. */
  async endProcess(killed: boolean): Promise<void> {
    const session = this.#session?.id;
    this.#session = null;
    if (session !== undefined && !killed) await this.write(encodeCommand({ type: "closeSession", session }));
  }

  async #run(work: Work): Promise<Answer> {
    const operation = new Operation(work, () => {});
    if (!operation.isRepeatable) operation.joinSession((this.#session ??= await this.#openSession()));
    const answer = await this.#answer((done) => operation.send(this.#connection as ClientConnection, done));
    operation.settle(answer);
    return answer;
  }

  async #openSession(): Promise<Session> {
    const { session } = (await this.write(encodeCommand({ type: "openSession" }))) as { session: number };
    return new Session(session);
  }

  /** No call may fail in a healthy cluster. An error ends the run, because the client would hide it by a retry. */
  #answer(send: (done: Done) => void): Promise<Answer> {
    return new Promise((resolve) =>
      send((outcome) =>
        this.#clock.schedule(0, () => {
          if (outcome instanceof SynodError) throw outcome;
          if ("type" in outcome && outcome.type === "refused") throw refusalError(outcome);
          resolve(outcome);
        }),
      ),
    );
  }
}
