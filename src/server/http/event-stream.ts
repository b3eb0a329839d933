import type { ServerResponse } from "node:http";
import type { Service, ServiceEvent } from "../../api/service.ts";

const MAX_QUEUED_BYTES = 512 * 1024;

/**
 * One response to `GET /v1/events`. It first replays the events that the reader missed, then sends a `leader` event
 * with the current leader, so that the reader need not wait for the next election. That event has no id and so does not
 * affect where to resume. The stream ends when the reader disconnects or reads too slowly, or when `end` is called.
 */
export class EventStream {
  readonly #response: ServerResponse;
  readonly #stopFollowing: () => void;
  #expectedId: number | null;

  /** `afterId` is the id of the last event that the reader has seen. `onEnd` is called once. */
  constructor(
    response: ServerResponse,
    service: Service,
    afterId: number | undefined,
    onEnd: (stream: EventStream) => void,
  ) {
    this.#response = response;
    this.#expectedId = afterId === undefined ? null : afterId + 1;
    response.writeHead(200, {
      "content-type": "text/event-stream; charset=utf-8",
      "cache-control": "no-store",
      "x-accel-buffering": "no",
    });
    response.write("retry: 1000\n\n");
    this.#stopFollowing = service.events((event) => this.#send(event), afterId);
    const { name: memberName, id: memberId } = service.identity();
    const news = { type: "leader", memberName, memberId, ...service.leaderNews() };
    this.#write(`event: leader\ndata: ${JSON.stringify(news)}\n\n`);
    response.once("close", () => {
      this.#stopFollowing();
      onEnd(this);
    });
  }

  /** Sends a comment, so that neither a proxy nor the reader mistakes an idle connection for a dead one. */
  heartbeat(): void {
    this.#write(": heartbeat\n\n");
  }

  end(): void {
    this.#stopFollowing();
    this.#response.end();
  }

  #send(event: ServiceEvent): void {
    if (this.#expectedId !== null && event.id !== this.#expectedId) {
      this.#write(
        `event: gap\ndata: ${JSON.stringify({ type: "gap", lastSeen: this.#expectedId - 1, next: event.id })}\n\n`,
      );
    }
    this.#expectedId = null;
    this.#write(`id: ${event.id}\nevent: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`);
  }

  /** Disconnects a reader that is too slow. It can reconnect and resume after the last event it received. */
  #write(text: string): void {
    if (this.#response.destroyed || this.#response.writableEnded) return;
    if (this.#response.writableLength > MAX_QUEUED_BYTES) this.#response.destroy();
    else this.#response.write(text);
  }
}
