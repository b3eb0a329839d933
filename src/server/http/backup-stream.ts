import type { ServerResponse } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { SynodError } from "../../base/errors/synod-error.ts";
import { type TaskQueue, taskQueueOf } from "../../net/scheduler/task-queue.ts";
import { type Route, route, RAW_BYTES } from "./routes.ts";
import { written } from "./written.ts";

/** How long a client may take to read 64 KiB, and the whole backup. Meanwhile the member cannot free deleted data. */
const CHUNK_MS = 15_000;
const BACKUP_MS = 10 * 60_000;
/** Backups are sent at up to 32 MiB a second. More takes so much CPU time and disk bandwidth that writes slow down. */
const BYTES_PER_MS = (32 * 1024 * 1024) / 1_000;
/** How much lost time the backup's rate limiter may make up: enough for a late timer, but no burst after a stall. */
const CATCH_UP_MS = 10;

/** All times are in milliseconds. */
export interface BackupTimes {
  readonly chunkMs: number;
  readonly backupMs: number;
}

/** Serves `GET /v1/backup`, one request at a time. */
export class BackupStream {
  readonly #times: BackupTimes;
  #running = false;

  constructor(times: BackupTimes = { chunkMs: CHUNK_MS, backupMs: BACKUP_MS }) {
    this.#times = times;
  }

  route(): Route {
    return route({
      id: "getBackup",
      summary: "Download a backup of all keys",
      method: "GET",
      path: "/v1/backup",
      access: "backup",
      responds: { 200: { description: "The backup.", content: RAW_BYTES } },
      handler: async (_input, request, reply) => {
        if (this.#running)
          throw new SynodError("SYNOD_ERR_BUSY", "This member is writing another backup. Try again when it is done.");
        this.#running = true;
        using cleanUp = new DisposableStack();
        cleanUp.defer(() => (this.#running = false));
        const { bytes, release } = await request.client.service.backup();
        cleanUp.defer(release);
        reply.hijack();
        cleanUp.defer(request.client.onRevoked(() => reply.raw.destroy()));
        await this.#send(reply.raw, bytes[Symbol.iterator](), taskQueueOf(request.socket));
      },
    });
  }

  /**
   * If the client is too slow or the backup fails, the connection is dropped. The backup is then missing its trailer,
   * so it cannot be mistaken for a complete one.
   */
  async #send(response: ServerResponse, parts: Iterator<Uint8Array>, taskQueue: TaskQueue): Promise<void> {
    const { chunkMs, backupMs } = this.#times;
    const cut = (): void => void response.destroy();
    using cleanUp = new DisposableStack();
    cleanUp.defer(() => parts.return?.());
    cleanUp.adopt(setTimeout(cut, backupMs), clearTimeout);
    const chunk = cleanUp.adopt(setTimeout(cut, chunkMs), clearTimeout);
    response.writeHead(200, { "content-type": "application/octet-stream" });
    try {
      let dueMs = performance.now();
      for (;;) {
        const next = await taskQueue.call(() => parts.next());
        if (next.done === true) break;
        const part = next.value;
        chunk.refresh();
        if (!(await written(response, part))) return;
        const nowMs = performance.now();
        dueMs = Math.max(dueMs, nowMs - CATCH_UP_MS) + part.length / BYTES_PER_MS;
        if (dueMs > nowMs) await pause(dueMs - nowMs);
      }
      response.end();
    } catch (error) {
      response.destroy();
      throw error;
    }
  }
}
