import type { Socket } from "node:net";
import { SynodError } from "../../base/errors/synod-error.ts";
import { CHEAP_STEPS, Job } from "../../net/scheduler/job.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import type { Steps } from "../../store/steps.ts";

/** Parsing a JSON text of this length takes about a millisecond at worst. */
const CHEAP_LENGTH = 16 * 1024;

/** The bodies of each connection that have not been parsed yet. */
const waiting = new WeakMap<Socket, Map<Job, unknown>>();

/**
 * Parses a large body in its connection's time slices, and calls `done` once. Fails with `SYNOD_ERR_BUSY` if too many
 * wait or the client has gone.
 *
 * The memory accounting stops counting a body when its connection closes, so the body is dropped then. The callbacks
 * must not keep it alive.
 */
export function parseInSlices<Body, T>(
  socket: Socket,
  body: Body,
  parse: (body: Body) => Steps<T>,
  done: (outcome: T | SynodError) => void,
): void {
  if (socket.destroyed) return done(new SynodError("SYNOD_ERR_BUSY", "The client has gone."));
  const job = new Job(taskQueueOf(socket));
  const bodies = bodiesOf(socket).set(job, body);
  job.read(
    () => parse(bodies.get(job) as Body),
    (outcome) => {
      bodies.delete(job);
      done(outcome);
    },
  );
}

/**
 * Call this before `JSON.parse`, which cannot pause and may take tens of milliseconds. For a long text, it yields often
 * enough for the scheduler to treat the request as expensive. The request then waits for a seat (only a few expensive
 * requests run at once), and its time is charged to its connection.
 */
export function* waitForSeat(length: number): Steps<void> {
  if (length > CHEAP_LENGTH) for (let step = 0; step < CHEAP_STEPS; step++) yield;
}

function bodiesOf(socket: Socket): Map<Job, unknown> {
  const known = waiting.get(socket);
  if (known !== undefined) return known;
  const bodies = new Map<Job, unknown>();
  waiting.set(socket, bodies);
  socket.once("close", () => bodies.clear());
  return bodies;
}
