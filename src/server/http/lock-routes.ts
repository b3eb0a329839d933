import { holderLimit, ttl } from "../../api/numbers.ts";
import { readHolder } from "../../api/lock-queue.ts";
import { DEFAULT_TTL_MS } from "../../base/defaults.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import {
  about,
  badRequest,
  boolean,
  integer,
  integerFrom,
  mapped,
  nonEmptyText,
  object,
  shape,
  text,
  textLike,
} from "../../base/input/checks.ts";
import { keyToText } from "../../store/key.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import { HttpContender, leaseOfPlace, placeOf } from "./http-contender.ts";
import { JSON_NOTATION } from "./json-body.ts";
import { heldLock, lockHolder } from "./openapi/key-responses.ts";
import { base64 } from "./record-documents.ts";
import { keyIn, utf8Bytes } from "./parameters.ts";
import { readerOf } from "./response-context.ts";
import { type Route, route } from "./routes.ts";
import type { StreamPool } from "./stream-pool.ts";
import type { OpenWatch } from "./watch-stream.ts";

interface Acquisition {
  readonly name: string;
  readonly id?: string;
  readonly ttlMs?: number;
  readonly value?: Uint8Array;
  readonly limit?: number;
  readonly wait?: boolean;
}

const acquisition = object<Acquisition>(
  {
    name: nonEmptyText,
    id: about(
      "A new random UUID, or 32 to 64 random hex digits. A request that repeats it continues the same wait.",
      // Accept only ids that look random, and not a host name, because two processes with one id would both hold the
      // lock.
      textLike(
        /^(?:[0-9a-fA-F]-?){32,64}$/,
        "a random UUID or 32 to 64 hex digits, new each time that you take the lock",
      ),
    ),
    ttlMs: about(`Default: ${DEFAULT_TTL_MS}.`, ttl),
    value: JSON_NOTATION.bytes,
    limit: about("How many may hold the lock at once. Default: 1.", holderLimit),
    wait: about("Whether to wait if the lock is taken. Default: true if there is an `id`.", boolean),
  },
  ["name"],
);
const held = object({ key: text, token: integerFrom(1) }, ["key", "token"]);
const NO_HOLDER = "Nobody holds this name as a plain lock. GET /v1/locks lists the holders of a semaphore.";
const NAME = {
  name: about(
    "The name of the lock.",
    mapped(keyIn(utf8Bytes), (name) => keyToText(name) as string),
  ),
};

/** The routes for locks, semaphores and elections. A request that waits counts toward `waits`. */
export function lockRoutes(waits: StreamPool<OpenWatch>): readonly Route[] {
  return [
    route({
      id: "acquireLock",
      summary: "Take a lock, or wait for it for a third of its TTL",
      method: "POST",
      path: "/v1/locks/acquire",
      access: "client",
      body: acquisition,
      responds: heldLock,
      handler: ({ body }, { headers }, reply) => {
        const { name, id, ttlMs = DEFAULT_TTL_MS, value = new Uint8Array(), limit = 1, wait = id !== undefined } = body;
        if (wait && id === undefined) throw badRequest("To wait, give a random id, and repeat the request with it.");
        if (id === undefined && "idempotency-key" in headers)
          throw badRequest("This route takes no Idempotency-Key. To make it safe to repeat, give a random id.");
        const lock = { name, limit };
        return new HttpContender(reply, placeOf(lock, id)).acquire({ ...lock, ttlMs, value }, wait ? waits : null);
      },
    }),
    route({
      id: "renewLock",
      summary: "Start the full TTL of a lock again",
      method: "POST",
      path: "/v1/locks/renew",
      access: "client",
      body: held,
      responds: shape({ ttlMs: integer }),
      handler: ({ body: { key, token } }, _request, reply) =>
        new HttpContender(reply, { key, lease: leaseOfPlace(key) }).renew(token),
    }),
    route({
      id: "releaseLock",
      summary: "Release a lock",
      method: "POST",
      path: "/v1/locks/release",
      access: "client",
      body: held,
      responds: shape({ released: about("False if the lock was lost or released before.", boolean) }),
      handler: async ({ body: { key, token } }, _request, reply) => ({
        released: await new HttpContender(reply, { key, lease: leaseOfPlace(key) }).release(token),
      }),
    }),
    route({
      id: "getLockHolder",
      summary: "Tell who holds a lock, or leads an election",
      method: "GET",
      path: "/v1/locks/holder",
      access: "client",
      query: NAME,
      requiredQuery: ["name"],
      responds: lockHolder,
      handler: async ({ name }, _request, reply) => {
        if (name === undefined) throw badRequest("Give the name of the lock, as in ?name=billing.");
        const { holder } = await readHolder(readerOf(reply), name);
        if (holder === undefined) throw new SynodError("SYNOD_ERR_NOT_FOUND", NO_HOLDER);
        const { key, lease, createRevision: token, value } = holder;
        return { key: keyToText(key), lease: leaseToText(lease), token, value: base64(value) };
      },
    }),
  ];
}
