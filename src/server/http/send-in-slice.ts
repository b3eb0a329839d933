import type { FastifyReply } from "fastify";
import { limitError } from "../../base/limit-errors.ts";
import type { Consistency, Query, QueryResult } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { Job } from "../../net/scheduler/job.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import { sendError } from "./http-errors.ts";
import { answerBytes, checkQuery } from "./query-bounds.ts";

/**
 * Runs a read, and responds in the same time slice. It takes a callback, because after an `await` the scheduler would
 * not see the time that encoding the JSON takes.
 */
export function sendRead<T extends Query["type"]>(
  reply: FastifyReply,
  query: Query & { readonly type: T },
  answer: (reply: FastifyReply, result: QueryResult & { readonly type: NoInfer<T> }) => void,
  consistency: Consistency = "linearizable",
): void {
  const { account, client, socket } = reply.request;
  checkQuery(query);
  const respond = (outcome: QueryResult | SynodError): void => {
    if (reply.raw.destroyed) return;
    if (outcome instanceof SynodError) return sendError(reply, outcome);
    // Refuse an oversized result before serializing it to JSON, which costs much more than the read itself.
    if (!account.admits(answerBytes(outcome))) sendError(reply, limitError("memory"));
    else answer(reply, outcome as QueryResult & { readonly type: T });
  };
  client.service.read(query, consistency, respond, new Job(taskQueueOf(socket)));
}

/**
 * Builds and sends a long list in its connection's time slice. Otherwise a burst of requests would delay the
 * heartbeats.
 */
export async function sendInSlice(reply: FastifyReply, build: () => object): Promise<FastifyReply> {
  const taskQueue = taskQueueOf(reply.request.socket);
  await taskQueue.call(() => void (taskQueue.isClosed ? reply.hijack() : reply.send(build())));
  return reply;
}
