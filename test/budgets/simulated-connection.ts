import type { Consistency, Query } from "../../src/api/service.ts";
import type { ReadAnswer } from "../../src/engine/member/reads/read-router.ts";
import type { ConnectionEvents, ReadCallback, WatchEvents, WriteCallback } from "../../src/client/connection.ts";
import type { StoreComputer } from "../../src/simulation/simulator/store-program.ts";
import type { World } from "../../src/simulation/simulator/world.ts";
import type { StoreMember } from "../../src/store/member/store-member.ts";
import type { ChangeBatch, WatchRequest } from "../../src/store/watch-types.ts";

/** The time of one message, between members and to clients. */
export const HOP_MS = 0.1;

interface Host {
  readonly world: World;
  readonly computer: StoreComputer;
}

/** The computers that clients can reach, by host name. */
export const HOSTS = new Map<string, Host>();

/** Takes the place of `ClientConnection`, so that the real client talks to a simulated member. It never breaks. */
export class SimulatedConnection {
  readonly url: string;
  readonly greeting = { cluster: "c".repeat(32), isReady: true };
  readonly isOpen = true;
  readonly outstandingBytes = 0;
  outstanding = 0;
  readonly #host: Host;

  constructor(url: string, events: ConnectionEvents) {
    this.url = url;
    this.#host = HOSTS.get(new URL(url).hostname) as Host;
    this.#host.world.after(HOP_MS, () => events.onOpen?.());
  }

  write(command: Uint8Array, done: WriteCallback): void {
    const copy = Uint8Array.from(command);
    this.#call(done, (member, answer) => member.writes.submit(copy, answer));
  }

  read(query: Query, consistency: Consistency, done: ReadCallback): void {
    this.#call(done, (member, answer) => {
      const finish: ReadAnswer = (error) => answer(error ?? member.state.answer(query));
      if (consistency === "local") finish(member.status.refusal);
      else member.read(finish);
    });
  }

  /** A watch costs no message between members and no write. The loads wait only for the turns of locks. */
  watch(request: WatchRequest, events: WatchEvents): () => void {
    const take = (answer: (batch: ChangeBatch) => void) => (batch: ChangeBatch) => (answer(batch), true);
    if (request.waiter !== undefined)
      this.#call(events.changes, (member, answer) => member.watch(request, { take: take(answer), ended() {} }));
    return () => {};
  }

  probe(): void {}

  unref(): void {}

  #call<T>(done: (outcome: T) => void, serve: (member: StoreMember, answer: (outcome: T) => void) => void): void {
    const { world, computer } = this.#host;
    const answer = (outcome: T): void =>
      world.after(HOP_MS, () => {
        this.outstanding -= 1;
        world.expectPromises();
        done(outcome);
      });
    this.outstanding += 1;
    world.after(HOP_MS, () => computer.whenAwake(computer.boot, () => serve(computer.member as StoreMember, answer)));
  }
}
