import type { ServerResponse } from "node:http";
import type { Type } from "protobufjs";
import type { Account } from "../../../base/ledger/ledger.ts";
import { laneOf } from "../../../base/scheduler/lane.ts";
import { PIECE_BYTES, toJson, toJsonPieces } from "./json-pieces.ts";

/** The body of one response of the gateway. It converts large messages in turns, and keeps their order. */
export class JsonOutput {
  readonly #response: ServerResponse;
  readonly #account: Account;
  readonly #drained: () => void;
  /** Each step of an entry writes one piece. */
  readonly #queue: Iterator<void>[] = [];

  /** `drained` is called when the output is no longer congested. */
  constructor(response: ServerResponse, account: Account, drained: () => void) {
    this.#response = response;
    this.#account = account;
    this.#drained = drained;
    response.on("drain", () => this.#queue.length === 0 && drained());
  }

  get congested(): boolean {
    return this.#queue.length > 0 || this.#response.writableNeedDrain;
  }

  /** Whether it is too late to change the status. */
  get hasBegun(): boolean {
    return this.#queue.length > 0 || this.#response.headersSent;
  }

  /** Writes one message of a stream. */
  write(type: Type, bytes: Buffer): void {
    if (this.#isQuick(bytes)) this.#response.write(`{"result":${toJson(type, bytes)}}\n`);
    else this.#enqueue(this.#convert('{"result":', type, bytes, "}\n"));
  }

  /** Writes the only message, and ends the response. */
  endWith(type: Type, bytes: Buffer): void {
    if (this.#isQuick(bytes)) return void this.#response.end(toJson(type, bytes));
    this.#enqueue(this.#convert("", type, bytes, ""));
    this.end("");
  }

  end(text: string): void {
    if (this.#queue.length === 0) this.#response.end(text);
    else this.#enqueue({ next: () => ({ done: true, value: this.#response.end(text) }) });
  }

  #isQuick(bytes: Buffer): boolean {
    return this.#queue.length === 0 && bytes.length <= PIECE_BYTES;
  }

  #convert(before: string, type: Type, bytes: Buffer, after: string): Iterator<void> {
    const [response, account] = [this.#response, this.#account];
    account.charge(bytes.length);
    return (function* () {
      let text = before;
      for (const piece of toJsonPieces(type, bytes)) {
        if (response.destroyed) break;
        text += piece;
        if (text.length >= PIECE_BYTES) {
          response.write(text);
          text = "";
        }
        yield;
      }
      if (!response.destroyed) response.write(text + after);
      account.charge(-bytes.length);
    })();
  }

  #enqueue(steps: Iterator<void>): void {
    if (this.#queue.push(steps) > 1) return;
    const lane = laneOf(this.#response.req.socket);
    // Deferred, because the caller does not expect `drained` in the middle of `write`.
    lane.defer(() => lane.repeat(() => this.#step()));
  }

  #step(): boolean {
    if (this.#queue[0]?.next().done === true) this.#queue.shift();
    if (this.#queue.length > 0) return true;
    if (!this.congested && !this.#response.writableEnded) this.#drained();
    return false;
  }
}
