import type { FastifyReply } from "fastify";
import type { QueueReader } from "../../api/lock-queue.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { limitError } from "../../base/limit-errors.ts";
import { Job } from "../../net/scheduler/job.ts";
import { taskQueueOf } from "../../net/scheduler/task-queue.ts";
import type { RangeResult } from "../../store/records.ts";
import type { ChunkContext } from "../service/range-chunks.ts";

/** Lets a response read ranges in chunks, with the permissions and the memory of its client. */
export function contextOf({ request: { account, client, socket } }: FastifyReply): ChunkContext & Disposable {
  const job = new Job(taskQueueOf(socket));
  let reserved = 0;
  return {
    job,
    account,
    readAndConvert: (query, consistency, convert) =>
      new Promise((resolve, reject) => {
        const done = (page: object): void =>
          page instanceof SynodError ? reject(page) : resolve(convert(page as RangeResult));
        client.service.read(query, consistency, done, job);
      }),
    reserve(bytes) {
      if (!account.admits(bytes)) throw limitError("memory");
      reserved += bytes;
      account.charge(bytes);
    },
    [Symbol.dispose]: () => account.charge(-reserved),
  };
}

export function readerOf(reply: FastifyReply): QueueReader {
  return { read: (query) => contextOf(reply).readAndConvert(query, "linearizable", (page) => page) };
}
