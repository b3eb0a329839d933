import type { Consistency, Query, QueryResult, Service, Watch, WatchReader, WatchRequest } from "../api/service.ts";
import { SynodError } from "../errors/synod-error.ts";
import { type Call, Code } from "../grpc/call.ts";
import type { COMMANDS } from "../state/command-table.ts";
import { type Command, encodeCommand } from "../state/commands.ts";
import type { Result } from "../state/results.ts";
import { EtcdError } from "./errors.ts";
import type { EtcdMember } from "./etcd-member.ts";
import { NO_RETRY, WriteSession } from "./write-session.ts";

type ResultOf<C extends Command> = Extract<Result, { type: (typeof COMMANDS)[C["type"]]["result"] }>;

/** The replicated state as one call may use it. Its methods fail with a `SynodError` or an `EtcdError`. */
export class Store {
  readonly member: EtcdMember;
  /** It checks the access rules for the call's connection. */
  readonly service: Service;
  readonly call: Call;
  #ending: AbortController | null = null;
  #closed = false;
  #reservedBytes = 0;

  constructor(member: EtcdMember, service: Service, call: Call) {
    this.member = member;
    this.service = service;
    this.call = call;
  }

  /** Aborted when the call is over. */
  get signal(): AbortSignal {
    this.#ending ??= new AbortController();
    if (this.#closed) this.#ending.abort(canceled());
    return this.#ending.signal;
  }

  /** Executes a valid command. If the command has a retry token, that of the member's session replaces it. */
  write<C extends Command>(command: C): Promise<ResultOf<C>> {
    return new Promise((resolve, reject) => {
      const session = "retry" in command ? WriteSession.of(this.service) : null;
      const retry = session?.begin() ?? NO_RETRY;
      this.service.write(encodeCommand(retry === NO_RETRY ? command : ({ ...command, retry } as C)), (outcome) => {
        session?.end(retry, outcome);
        if (outcome instanceof SynodError) reject(outcome);
        else if (outcome.type === "refused") reject(new SynodError(outcome.code));
        else resolve(outcome as ResultOf<C>);
      });
    });
  }

  read<Q extends Query>(
    query: Q,
    consistency: Consistency = "linearizable",
  ): Promise<Extract<QueryResult, { type: Q["type"] }>> {
    return new Promise((resolve, reject) => {
      this.service.read(query, consistency, (outcome) => {
        if (outcome instanceof SynodError) reject(outcome);
        else resolve(outcome as Extract<QueryResult, { type: Q["type"] }>);
      });
    });
  }

  watch(request: WatchRequest, reader: WatchReader): Watch {
    return this.service.watch(request, reader);
  }

  /** Takes memory for a large response until the call is over. Throws if there is none left. */
  reserve(bytes: number): void {
    if (this.#closed) throw canceled();
    if (this.member.reservedBytes + bytes > this.member.host.largeResponseBytes)
      throw new EtcdError(
        Code.resourceExhausted,
        "The member has no memory left for a response of this size. Read the range in pages, with a limit.",
      );
    this.#reservedBytes += bytes;
    this.member.reservedBytes += bytes;
  }

  close(): void {
    this.#closed = true;
    this.member.reservedBytes -= this.#reservedBytes;
    this.#reservedBytes = 0;
    this.#ending?.abort(canceled());
  }
}

function canceled(): EtcdError {
  return new EtcdError(Code.canceled, "context canceled");
}
