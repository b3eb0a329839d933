import { MAX_RANGE_LIMIT } from "../../api/client-protocol.ts";
import { type ListedLock, locksOf } from "../../api/lock-list.ts";
import { DEFAULT_RANGE_LIMIT } from "../../base/defaults.ts";
import { about, badRequest, integerFrom, wrong } from "../../base/input/checks.ts";
import { compareKeys } from "../../store/key-range.ts";
import { leaseToText } from "../../store/leases/lease-text.ts";
import type { ListedContender, LocksPage, LocksQuery } from "../../store/queries.ts";
import { positionIn, readWithClusterId, withClusterId } from "./named-cluster.ts";
import { locks } from "./openapi/key-responses.ts";
import { consistency, decimal, utf8Bytes } from "./parameters.ts";
import { base64, keyDocument } from "./record-documents.ts";
import { type Route, route } from "./routes.ts";
import { sendRead } from "./send-in-slice.ts";

/** A cursor has the revision, the length of the prefix, and `skip` and `start` of the next page. */
const CURSOR = "([1-9][0-9]{0,14})~([0-9]{1,5})~([0-9]{1,9})~([A-Za-z0-9_-]{2,})~";
const cursor = readWithClusterId(CURSOR, (value, path): Pick<LocksQuery, "revision" | "prefix" | "from"> => {
  const [, revision, length, skip, key] = new RegExp(`^${CURSOR}$`).exec(value as string) ?? [];
  if (key === undefined) throw wrong(path, "must be the cursor from an earlier response");
  const start = Buffer.from(key, "base64url");
  return { revision: Number(revision), prefix: start.subarray(0, Number(length)), from: { start, skip: Number(skip) } };
});

const QUERY = {
  prefix: about("Lists only the locks whose names, with a slash appended, start with this.", utf8Bytes),
  limit: about(`The most contenders. Default: ${DEFAULT_RANGE_LIMIT}.`, decimal(integerFrom(1, MAX_RANGE_LIMIT))),
  cursor: about("The `cursor` of the previous page. It continues that list at its revision.", cursor),
  consistency,
};

export function lockListRoute(): Route {
  return route({
    id: "listLocks",
    summary: "List locks with their holders and waiters",
    method: "GET",
    path: "/v1/locks",
    access: "client",
    query: QUERY,
    responds: locks,
    handler: (input, { client: { service } }, reply) => {
      const { prefix = new Uint8Array(), limit = DEFAULT_RANGE_LIMIT } = input;
      const position = positionIn(service, input.cursor);
      const query: LocksQuery = { type: "locks", prefix, revision: 0, limit, brief: false, ...position };
      if (input.prefix !== undefined && compareKeys(prefix, query.prefix) !== 0)
        throw badRequest("The cursor is from a list with another prefix.");
      const answer = (_: unknown, { revision, contenders, next }: LocksPage): void => {
        const at = next && [revision, query.prefix.length, next.skip, Buffer.from(next.start).toString("base64url")];
        const later = at && { cursor: withClusterId(`${at.join("~")}~`, service.identity().cluster) };
        void reply.send({ revision, locks: locksOf(contenders).map(lockDocument), more: next !== null, ...later });
      };
      sendRead(reply, query, answer, input.consistency);
    },
  });
}

function lockDocument({ title, count, holders, waiters }: ListedLock): object {
  return { ...title, count, holders: holders.map(contenderDocument), waiters: waiters.map(contenderDocument) };
}

function contenderDocument(contender: ListedContender): object {
  const { key, token, lease, value, count: _count, ...rest } = contender;
  return { ...keyDocument(key), token, lease: leaseToText(lease), value: base64(value), ...rest };
}
