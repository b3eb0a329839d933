import Long from "long";
import { hasCode, type SynodError } from "../../base/errors/synod-error.ts";
import { Code } from "../../net/grpc/call.ts";
import { AuthError } from "../users/auth-error.ts";
import { EtcdError, toEtcdError } from "../errors.ts";
import { duplexStream, fail, type Method, type Stream } from "../method.ts";
import { encode } from "../proto/schema.ts";
import type { WatchCreateRequest, WatchStreamRequest } from "../proto/watch.ts";
import type { CallContext } from "../call-context.ts";
import { EtcdWatch, type WatchOwner } from "./etcd-watch.ts";
import { WATCH_RESPONSE } from "./events.ts";

/** The id in a response that belongs to no single watch. */
const NO_WATCH = Long.NEG_ONE;

export const WATCH_METHOD: Method = duplexStream(
  ["etcdserverpb.Watch/Watch", "watch", "WatchRequest", "WatchResponse"],
  (context) => new WatchStream(context),
);

/** The watches of one call. They continue after the client has sent its last request. */
class WatchStream implements Stream<WatchStreamRequest>, WatchOwner {
  isClosed = false;
  readonly #context: CallContext;
  readonly #watches = new Map<bigint, EtcdWatch>();
  readonly #stalled = new Set<EtcdWatch>();
  #nextId = 0n;
  #isNotifying = false;
  #progressTimer: NodeJS.Timeout | undefined;
  /** Whether a request waits for the member to catch up. The call is paused meanwhile, so requests stay in order. */
  #waits = false;

  constructor(context: CallContext) {
    this.#context = context;
  }

  request(request: WatchStreamRequest): void {
    if (request.create_request !== null) this.#create(request.create_request, false);
    else if (request.cancel_request !== null) this.#cancel(request.cancel_request.watch_id);
    else if (request.progress_request !== null) this.#reportProgress();
    this.#regulate();
  }

  drained(): void {
    const stalled = [...this.#stalled];
    this.#stalled.clear();
    this.#context.job.taskQueue.each(stalled, (watch) => watch.source.resume());
    this.#regulate();
  }

  closed(): void {
    clearInterval(this.#progressTimer);
    this.isClosed = true;
    this.#context.job.taskQueue.each(this.#watches.values(), (watch) => this.#remove(watch));
  }

  stalled(watch: EtcdWatch): void {
    this.#stalled.add(watch);
  }

  ended(watch: EtcdWatch, error: SynodError): void {
    this.#remove(watch);
    if (error.code === "SYNOD_ERR_COMPACTED") this.#sendCompacted(watch.id, error);
    else this.#refuse({ watch_id: watch.id }, error);
  }

  #regulate(): void {
    const { call } = this.#context;
    if (this.#waits || call.congested) call.pause();
    else call.resume();
  }

  /** Waits for the member to catch up with the leader, then calls `caughtUp` or `failed`, unless the stream ended. */
  #afterCatchUp(caughtUp: () => void, failed: (error: unknown) => void): void {
    const context = this.#context;
    const proceed = (step: () => void): void => {
      if (context.signal.aborted) return;
      this.#waits = false;
      step();
      this.#regulate();
    };
    this.#waits = true;
    context.member
      .catchUp()
      .then(
        () => proceed(caughtUp),
        (error: unknown) => proceed(() => failed(error)),
      )
      .catch((error: unknown) => fail(context, error));
  }

  #create(request: WatchCreateRequest, hasCaughtUp: boolean): void {
    const { member } = this.#context;
    while (this.#watches.has(this.#nextId)) this.#nextId += 1n;
    const id = request.watch_id.isZero() ? Long.fromBigInt(this.#nextId) : request.watch_id;
    let compacted: SynodError | null = null;
    try {
      if (this.#watches.has(id.toBigInt()))
        throw new EtcdError(Code.unknown, "mvcc: duplicate watch ID provided on the WatchStream");
      this.#watches.set(id.toBigInt(), new EtcdWatch(this.#context, this, id, request));
    } catch (error) {
      const refuse = (reason: unknown): void => this.#refuse({ watch_id: NO_WATCH, created: true }, reason);
      // Catch up and retry before denying a watch, which clients take as final. This member may lack a new login or
      // grant.
      if (error instanceof AuthError && !hasCaughtUp)
        return this.#afterCatchUp(() => this.#create(request, true), refuse);
      if (!hasCode(error, "SYNOD_ERR_COMPACTED")) return refuse(error);
      compacted = error;
    }
    if (request.watch_id.isZero()) this.#nextId += 1n;
    if (request.progress_notify) this.#progressTimer ??= setInterval(() => this.#notifyIdle(), member.host.progressMs);
    this.#send({ header: member.header(), watch_id: id, created: true });
    if (compacted !== null) this.#sendCompacted(id, compacted);
  }

  #cancel(id: Long): void {
    const watch = this.#watches.get(id.toBigInt());
    if (watch === undefined) return;
    this.#remove(watch);
    this.#send({ header: this.#context.member.header(), watch_id: id, canceled: true });
  }

  /** Answers a progress request. As in etcd, there is no response while a watch lags, and the client asks again. */
  #reportProgress(): void {
    const { member } = this.#context;
    const report = (): void => {
      const revision = member.host.revision();
      for (const watch of this.#watches.values()) if (!watch.isAt(revision)) return;
      if (this.#watches.size > 0) this.#send({ header: member.header(revision), watch_id: NO_WATCH });
    };
    if (member.lagsOwnResponses) this.#afterCatchUp(report, report);
    else report();
  }

  #notifyIdle(): void {
    const { call, member, job } = this.#context;
    if (call.congested || this.#isNotifying) return;
    this.#isNotifying = true;
    const watches = this.#watches.values();
    job.taskQueue.repeat(() => {
      const { value: watch } = watches.next();
      watch?.notifyIfIdle(member.host.revision());
      return (this.#isNotifying = watch !== undefined);
    });
  }

  /** Cancels one watch, or ends the whole stream if the client should try another member. */
  #refuse(response: object, error: unknown): void {
    const { call, member } = this.#context;
    if (hasCode(error, "SYNOD_ERR_NO_LEADER")) return fail(this.#context, member.leaderMonitor.errorFor(call));
    // End the stream, since it cannot get a new token. On `UNAVAILABLE`, clients log in and resume on a new stream.
    if (hasCode(error, "SYNOD_ERR_UNAUTHENTICATED"))
      return call.end(Code.unavailable, "The stream has no valid user anymore. Log in and watch again.");
    const known = toEtcdError(error);
    if (known === null || known.code === Code.unavailable) return fail(this.#context, error);
    this.#send({ ...response, header: member.header(), canceled: true, cancel_reason: known.cancelReason });
  }

  #sendCompacted(id: Long, { details }: SynodError): void {
    const header = this.#context.member.header(0);
    this.#send({ header, watch_id: id, canceled: true, compact_revision: details?.["compactRevision"] });
  }

  #remove(watch: EtcdWatch): void {
    watch.close();
    this.#watches.delete(watch.id.toBigInt());
    this.#stalled.delete(watch);
  }

  #send(response: object): void {
    this.#context.call.send(encode(WATCH_RESPONSE, response));
  }
}
