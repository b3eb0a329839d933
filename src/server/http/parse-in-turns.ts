import type { Socket } from "node:net";
import { SynodError } from "../../base/errors/synod-error.ts";
import { Job } from "../../net/scheduler/job.ts";
import { laneOf } from "../../net/scheduler/lane.ts";
import type { Steps } from "../../store/steps.ts";

/** The bodies of each connection that have not been parsed yet. */
const waiting = new WeakMap<Socket, Map<Job, unknown>>();

/**
 * Parses a large body in its connection's turns, and calls `done` once. A half-read document is far larger than its
 * text, so it needs a seat, like an expensive read. Fails with `SYNOD_ERR_BUSY` if too many wait or the client has
 * gone.
 *
 * The ledger stops counting a body when its connection closes, so the body is dropped then. The callbacks must not keep
 * it alive.
 */
export function parseInTurns<Body, T>(
  socket: Socket,
  body: Body,
  parse: (body: Body) => Steps<T>,
  done: (outcome: T | SynodError) => void,
): void {
  if (socket.destroyed) return done(new SynodError("SYNOD_ERR_BUSY"));
  const job = new Job(laneOf(socket));
  const bodies = bodiesOf(socket).set(job, body);
  job.read(
    () => parse(bodies.get(job) as Body),
    (outcome) => {
      bodies.delete(job);
      done(outcome);
    },
  );
}

function bodiesOf(socket: Socket): Map<Job, unknown> {
  const known = waiting.get(socket);
  if (known !== undefined) return known;
  const bodies = new Map<Job, unknown>();
  waiting.set(socket, bodies);
  socket.once("close", () => bodies.clear());
  return bodies;
}
