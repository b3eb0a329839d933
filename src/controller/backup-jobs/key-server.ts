// A job serves an archive's keys to the CLI through a port-forward. The pod's log would not do, because it is truncated
// and others can read it.
import { hash } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { rangeOf } from "../../api/bytes.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { packMessage, unpackMessage } from "../../base/system/termination-message.ts";
import type { Narrator } from "../../base/text/progress.ts";
import { createCountedServer } from "../../net/memory-accounting/http-server.ts";
import { MemoryAccounting, SMALL_SERVER_BYTES } from "../../net/memory-accounting/accounting.ts";
import { type PointFlags, pointOf } from "../../backup/restore/point-flags.ts";
import { archivedWrites, type WritesRequest } from "../../kv/revert/archived-writes.ts";
import { encodeKeys } from "../../kv/revert/key-file.ts";
import { keysInState } from "../../kv/revert/read-past-keys.ts";
import { readBackup } from "../../backup/archive/backup-location.ts";

/** The idle timeout of the request for keys. The job answers from memory, so only a dead connection reaches it. */
const SILENCE_MS = 60_000;
/** The most progress messages and warnings to pass on, because they must fit into an HTTP header. */
const MAX_NOTES = 16;

export interface KeysTask {
  readonly step: "keys";
  readonly location: string;
  readonly point: PointFlags;
  /** Asks for these writes as JSON, instead of the keys at `point`. */
  readonly writes?: WritesRequest;
  readonly port: number;
  /**
   * The SHA-256 of a secret that only the CLI knows. Without it, anybody who may read the Job and forward a port could
   * read the keys.
   */
  readonly secretHash: string;
}

/** Replays the archive, and then serves its keys until the job is deleted. */
export async function serveKeys(task: KeysTask, narrator: Narrator): Promise<void> {
  const { port, secretHash } = task;
  const notes: string[] = [];
  const say = (line: string): void => void notes.push(line);
  const warn = (line: string): void => say(`Warning: ${line}`);
  const bodyFor = await replayFor(task, { ...narrator, say, warn });
  const headers = { notes: packMessage(notes.slice(0, MAX_NOTES)) };
  // Leave it to the client to close the connection: when a pod closes one, Kubernetes can drop the bytes in flight.
  const server = createCountedServer(
    new MemoryAccounting(SMALL_SERVER_BYTES),
    { keepAliveTimeout: 0 },
    (call, answer) => {
      if (hash("sha256", call.headers.authorization ?? "") !== secretHash) return void answer.destroy();
      text(call)
        .then((prefix) => pipeline(bodyFor(prefix), answer.writeHead(200, headers)))
        .catch(() => answer.destroy());
    },
  );
  await once(server.listen(port, "127.0.0.1"), "close");
}

async function replayFor(
  { location, point, writes }: KeysTask,
  narrator: Narrator,
): Promise<(prefix: string) => Readable> {
  if (writes !== undefined) {
    const json = JSON.stringify(await archivedWrites(location, writes, narrator));
    return () => Readable.from(json);
  }
  const { state } = await readBackup(location, pointOf(point), narrator);
  return (prefix) => Readable.from(encodeKeys(keysInState(state, rangeOf(prefix))), { highWaterMark: 1 });
}

/** The client of `serveKeys`. Resolves with undefined if the job does not answer yet. */
export async function askForKeys(url: string, secret: string, prefix: string) {
  const call = request(url, { method: "POST", headers: { authorization: secret }, timeout: SILENCE_MS });
  call.on("timeout", () => call.destroy()).on("error", () => {});
  const [answer]: IncomingMessage[] = await once(call.end(prefix), "response").catch(() => []);
  return answer && { notes: unpackMessage(String(answer.headers["notes"])) as string[], parts: partsOf(answer) };
}

async function* partsOf(answer: IncomingMessage): AsyncGenerator<Uint8Array, void> {
  try {
    yield* answer;
  } catch {
    throw new SynodError("SYNOD_ERR_KUBERNETES", "The connection to the job broke before all keys had arrived.");
  }
}
