import {
  about,
  anything,
  boolean,
  described,
  integer,
  listOf,
  oneOf,
  text,
  titled,
  shape,
} from "../../../base/input/checks.ts";
import { reference } from "../../../base/input/schema.ts";
import { readLeaseId } from "../json-body.ts";

const base64 = described({ type: "string", contentEncoding: "base64" }, text);
const revision = about("The revision of the store.", integer);

const KEY = { key: text, keyBase64: about("Takes the place of a `key` that is not UTF-8.", base64) };
export const STAMP = {
  timeMs: about("When it was written, in milliseconds since 1970 by the leader's clock. Absent if unknown.", integer),
  author: about("The writer, such as `token:deploy`, `anonymous` or `expiry`. Absent if unknown.", text),
};
const COUNTERS = { createRevision: integer, modRevision: integer, version: integer };
const RECORD = { value: base64, ...COUNTERS, lease: readLeaseId, ...STAMP };
const OPTIONAL = ["lease", "timeMs", "author"] as const;
const record = titled("KeyRecord", shape(RECORD, OPTIONAL));
const items = listOf(titled("Item", shape({ ...KEY, ...RECORD }, ["key", "keyBase64", ...OPTIONAL])));
const PAGE = { revision, count: integer, items, more: boolean, cursor: text };

export const written = shape({ revision });
export const deleted = shape({ revision, deleted: about("The number of deleted keys.", integer) });
export const page = shape(PAGE, ["cursor"]);

const results = listOf(described(reference("StepResult"), anything));
const kindsOfResult = [
  shape({ type: oneOf("put"), revision, previous: record }, ["previous"]),
  shape({ type: oneOf("delete"), revision, deleted: integer, previous: items }),
  shape({ type: oneOf("range"), ...PAGE }, ["cursor"]),
  shape({ type: oneOf("transaction"), revision, succeeded: boolean, results }),
];

export const transactionResult = shape({
  revision,
  succeeded: about("Whether all conditions held.", boolean),
  results: listOf(described({ title: "StepResult", oneOf: kindsOfResult }, anything)),
  repeated: about("Whether an earlier request with this idempotency key ran the transaction.", boolean),
});

const place = about("The index in the lock's queue, from 0.", integer);
const CONTENDER = { key: text, token: integer, lease: readLeaseId, value: base64, place, remainingMs: integer };
const WHO = {
  author: STAMP.author,
  joinedMs: about("When it joined the queue, in milliseconds since 1970. Absent if unknown.", integer),
  heldSinceMs: about("When a holder's turn came. Absent if unknown.", integer),
  orEarlier: about("The turn is compacted. It came at `heldSinceMs` or earlier.", boolean),
};
const contenders = listOf(
  titled("Contender", shape({ ...CONTENDER, ...WHO }, ["author", "joinedMs", "heldSinceMs", "orEarlier"])),
);
const TITLE = { name: text, kind: oneOf("lock", "semaphore", "partition", "worker"), limit: integer, partition: text };
const count = about("The number of the lock's holders and waiters, on all pages.", integer);
const lock = shape({ ...TITLE, count, holders: contenders, waiters: contenders }, ["limit", "partition"]);

const HOLDER = { key: text, lease: readLeaseId, token: about("The fencing token.", integer) };

export const heldLock = titled("HeldLock", shape({ ...HOLDER, ttlMs: integer }));
export const lockHolder = shape({ ...HOLDER, value: base64 });
export const locks = shape({ revision, locks: listOf(titled("Lock", lock)), more: boolean, cursor: text }, ["cursor"]);

const LEASE = { id: readLeaseId, ttlMs: integer, remainingMs: integer };

export const lease = titled("Lease", shape(LEASE));
export const leases = shape({ revision, leases: listOf(lease), more: boolean });
export const leaseWithKeys = shape({
  revision,
  ...LEASE,
  keys: listOf(shape(KEY, ["key", "keyBase64"])),
  more: boolean,
});
export const renewal = shape({ id: readLeaseId, ttlMs: integer });
export const compaction = shape({ compactRevision: integer });

const change = shape({ type: oneOf("put", "delete"), ...KEY, ...RECORD, previous: record }, [
  "key",
  "keyBase64",
  "value",
  "createRevision",
  "modRevision",
  "version",
  ...OPTIONAL,
  "previous",
]);

const current = about("The changes are a page of the keys that exist. The last page lacks `more`.", boolean);
export const changes = titled(
  "Changes",
  shape({ revision, changes: listOf(change), current, more: boolean }, ["current", "more"]),
);
