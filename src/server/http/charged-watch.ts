import { limitError } from "../../base/limit-errors.ts";
import type { ChangeBatch, HistoryPosition, Watch, WatchReader, WatchRequest } from "../../store/watch-types.ts";
import type { SynodError } from "../../base/errors/synod-error.ts";
import type { Account } from "../../net/memory-accounting/accounting.ts";
import type { Service } from "../../api/service.ts";

/**
 * The memory of a watch that shares its range with no other, including its entry in the index of ranges.
 * test/net/memory-accounting/watch-cost.process.long.test.ts measures it.
 */
const WATCH_BYTES = 3_840;
/** A watch's start and end keys are stored up to three times: in the watch, in its group's name, and in the index. */
const COPIES_OF_KEYS = 3;

/** Like `Service.watch`, and `account` pays until the watch ends. Throws `SYNOD_ERR_BUSY` if there is no room. */
export function chargedWatch(
  account: Account,
  service: Pick<Service, "watch">,
  request: WatchRequest,
  reader: WatchReader,
): Watch {
  const bytes = WATCH_BYTES + COPIES_OF_KEYS * (request.start.length + request.end.length);
  if (!account.mayKeep(bytes)) throw limitError("memory");
  // Copy the keys, or the watch would keep the whole network buffer alive.
  const keys = { start: new Uint8Array(request.start), end: new Uint8Array(request.end) };
  return new ChargedWatch(account, bytes, reader, (own) => service.watch({ ...request, ...keys }, own));
}

class ChargedWatch implements Watch, WatchReader {
  readonly #account: Account;
  readonly #reader: WatchReader;
  readonly #watch: Watch;
  #bytes: number;

  constructor(account: Account, bytes: number, reader: WatchReader, begin: (reader: WatchReader) => Watch) {
    this.#account = account;
    this.#bytes = bytes;
    this.#reader = reader;
    this.#watch = begin(this);
    account.keep(bytes);
  }

  get from(): HistoryPosition {
    return this.#watch.from;
  }

  position(): HistoryPosition {
    return this.#watch.position();
  }

  resume(): void {
    this.#watch.resume();
  }

  close(): void {
    this.#release();
    this.#watch.close();
  }

  take(batch: ChangeBatch): boolean {
    return this.#reader.take(batch);
  }

  ended(error: SynodError): void {
    this.#release();
    this.#reader.ended(error);
  }

  #release(): void {
    this.#account.keep(-this.#bytes);
    this.#bytes = 0;
  }
}
