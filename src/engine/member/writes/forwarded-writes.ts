import { assert } from "../../../base/codec/assert.ts";
import { bound } from "../../../base/codec/bound.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import type { MemberId } from "../../../paxos/ids.ts";
import type { Result } from "../../state-machine.ts";
import { dataBytesOf } from "../../state/results.ts";
import type { ForwardedAnswer } from "../peers/peer-messages.ts";
import type { WriteAdmission } from "./write-admission.ts";
import type { Context } from "../context.ts";
import type { WriteDone, WriteSource } from "./write.ts";

type Needs = Pick<Context, "machine" | "peers">;

/**
 * The results of forwarded writes are sent to the follower as soon as they add up to this many bytes. The last result
 * can exceed that by up to about 4 MiB.
 */
const MESSAGE_BYTES = bound("answerMessageBytes", 256 * 1024);
/** While a link has this many bytes queued, the peer's writes that have large answers are not proposed. */
const CONGESTED_BYTES = bound("congestedBytes", 4 * 1024 * 1024, 500);
/**
 * Beyond this many queued bytes, answers with data are replaced by `SYNOD_ERR_OUTCOME_UNKNOWN`. The log needs the rest
 * of the link's queue.
 */
const OVERFLOW_BYTES = bound("overflowBytes", 16 * 1024 * 1024, 500);

/** The answers to one batch that were not sent yet. */
interface Reply {
  readonly peer: MemberId;
  readonly id: number;
  answers: ForwardedAnswer[];
  bytes: number;
}

/**
 * Handles the batches of writes that followers forward to the leader. A batch can be answered in several messages. So
 * no message is too large for the link, and no write waits for a slow one that happens to share its batch.
 */
export class ForwardedWrites {
  readonly #context: Needs;
  readonly #admission: WriteAdmission;
  readonly #unsent = new Set<Reply>();

  constructor(context: Needs, admission: WriteAdmission) {
    this.#context = context;
    this.#admission = admission;
  }

  /** Submits each command of batch `id`, and sends its outcome to `peer` exactly once. */
  take(peer: MemberId, id: number, commands: readonly Uint8Array[]): void {
    const reply: Reply = { peer, id, answers: [], bytes: 0 };
    const source: WriteSource = { isCongested: () => this.#context.peers.queuedBytes(peer) >= CONGESTED_BYTES.value };
    let missing = commands.length;
    commands.forEach((command, index) => {
      const done: WriteDone = (outcome) => {
        assert(missing > 0, "each forwarded write has one outcome");
        missing -= 1;
        this.#add(reply, index, outcome);
        if (missing === 0 || reply.bytes >= MESSAGE_BYTES.value) this.#send(reply);
        else this.#unsent.add(reply);
      };
      this.#admission.enqueue(command, done, source);
    });
  }

  /** Sends the outcomes that are known so far, because the rest of their batches may take long. */
  flush(): void {
    for (const reply of this.#unsent) this.#send(reply);
  }

  #add(reply: Reply, index: number, outcome: Result | SynodError): void {
    const bytes = "type" in outcome ? dataBytesOf(this.#context.machine.results, outcome) : 0;
    const fits = bytes === 0 || this.#context.peers.queuedBytes(reply.peer) < OVERFLOW_BYTES.value;
    reply.answers.push({ index, outcome: fits ? outcome : new SynodError("SYNOD_ERR_OUTCOME_UNKNOWN") });
    if (fits) reply.bytes += bytes;
  }

  #send(reply: Reply): void {
    const { peer, id, answers } = reply;
    this.#unsent.delete(reply);
    reply.answers = [];
    reply.bytes = 0;
    this.#context.peers.send(peer, { type: "forwarded", id, answers: answers.sort((a, b) => a.index - b.index) });
  }
}
