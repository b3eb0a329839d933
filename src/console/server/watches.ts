import type { Answers, WatchedRange } from "../answers.ts";
import { byteStringOf } from "../../store/key.ts";
import { askAll, memberAt, type Node } from "./members.ts";
import { under } from "./reader.ts";

/** The open watches on all members. The client with most comes first. */
export async function readWatches(nodes: readonly Node[]): Promise<Answers["watches"]> {
  const { answers, missing } = await askAll(nodes, (url) => memberAt(url).watches());
  const clients = answers.flatMap(({ member, clients }) =>
    clients.map(({ client, count, ranges }) => ({
      client,
      member,
      count,
      ranges: ranges.map(({ start, end }) => rangeOf(atob(start), atob(end))),
    })),
  );
  return { clients: clients.sort((a, b) => b.count - a.count), more: answers.some(({ more }) => more), missing };
}

/** Classifies a watch as a key, a prefix or a range. `start` and `end` are as in `KeyRange`. */
function rangeOf(start: string, end: string): WatchedRange {
  if (end === "") return { kind: "key", start, end: null };
  if (start === "\0" && end === "\0") return { kind: "prefix", start: "", end: null };
  if (end === byteStringOf(under(start).end)) return { kind: "prefix", start, end: null };
  return { kind: "range", start, end: end === "\0" ? null : end };
}
