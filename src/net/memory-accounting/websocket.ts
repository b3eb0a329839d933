import type { WebSocket } from "ws";
import { LIMITS } from "../../base/limits.ts";

/**
 * Options that bound a WebSocket's memory. They limit a message's fragments, each of which costs far more than its
 * bytes, and turn off automatic pongs, which `answerPings` sends instead.
 */
export const BOUNDED_WEBSOCKET = { autoPong: false, maxFragments: LIMITS.messageFragments.value } as const;

/** How many pongs may wait for the other side to read. */
const MAX_UNSENT_PONGS = 16;

/** Answers pings, but lets no pongs pile up for somebody who does not read. The newest ping always gets its pong. */
export function answerPings(socket: WebSocket): void {
  let unsent = 0;
  let newest: Buffer | null = null;
  const answer = (): void => {
    if (newest === null || unsent >= MAX_UNSENT_PONGS || socket.readyState !== socket.OPEN) return;
    unsent += 1;
    socket.pong(new Uint8Array(newest), undefined, () => {
      unsent -= 1;
      answer();
    });
    newest = null;
  };
  socket.on("ping", (data) => {
    newest = data;
    answer();
  });
}
