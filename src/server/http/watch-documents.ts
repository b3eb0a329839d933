import { type ChangeBatch, type HistoryPosition, revisionsOf } from "../../store/watch-types.ts";
import type { Change, RangeItem } from "../../store/records.ts";
import { withClusterId } from "./named-cluster.ts";
import { itemDocument, keyDocument, recordDocument } from "./record-documents.ts";

/** How a response to `GET /v1/watch` is written: one JSON document on each line, or server-sent events. */
type WatchFormat = "lines" | "events";

export interface WatchStyle {
  readonly format: WatchFormat;
  readonly previous: boolean;
  /** The member's cluster, for the ids of events. */
  readonly cluster: string | null;
}

const encodings = new Map<string, WeakMap<ChangeBatch, Buffer>>();

/** Encodes watch changes as one JSON line or server-sent event per revision. Watches of one style share the bytes. */
export function encodeBatch(batch: ChangeBatch, style: WatchStyle): Buffer {
  const variant = `${style.format} ${style.previous}`;
  const known = encodings.getOrInsertComputed(variant, () => new WeakMap());
  return known.getOrInsertComputed(batch, () => Buffer.from(batchText(batch, style)));
}

/** A progress document. It says that nothing changed between the previous document and this position. */
export function progressText({ revision, skip }: HistoryPosition, style: WatchStyle): string {
  const through = revision - 1;
  // Omit the event id in the middle of a revision (`skip` > 0), because a client cannot resume from there.
  return documentText(JSON.stringify({ revision: through, changes: [] }), style, skip === 0 ? through : null);
}

/** The JSON of a put for each of the keys. */
export function putsText(items: readonly RangeItem[]): string {
  return JSON.stringify(items.map((item) => ({ type: "put", ...itemDocument(item) })));
}

/** A page of the keys that exist at `revision`. `puts` comes from `putsText`. */
export function currentText(revision: number, puts: string, more: boolean, style: WatchStyle): string {
  const json = `{"revision":${revision},"changes":${puts},"current":true${more ? ',"more":true' : ""}}`;
  return documentText(json, style, more ? null : revision);
}

export function errorText(error: object, format: WatchFormat): string {
  const json = JSON.stringify(error);
  return format === "lines" ? `${json}\n` : `event: error\ndata: ${json}\n\n`;
}

function batchText(batch: ChangeBatch, style: WatchStyle): string {
  const texts = revisionsOf(batch).map(({ revision, changes, isComplete }) => {
    const documents = changes.map((change) => changeDocument(change, style.previous));
    const document = { revision, changes: documents, ...(isComplete ? {} : { more: true }) };
    return documentText(JSON.stringify(document), style, isComplete ? revision : null);
  });
  return texts.join("");
}

/** `id` is the revision that an event stream resumes after. */
function documentText(json: string, { format, cluster }: WatchStyle, id: number | null): string {
  if (format === "lines") return `${json}\n`;
  return `${id === null ? "" : `id: ${withClusterId(id, cluster)}\n`}event: changes\ndata: ${json}\n\n`;
}

function changeDocument({ key, record, previous, deletion }: Change, withPrevious: boolean): object {
  return {
    type: record === null ? "delete" : "put",
    ...keyDocument(key),
    ...(record === null ? deletion : recordDocument(record)),
    ...(withPrevious && previous !== null ? { previous: recordDocument(previous) } : {}),
  };
}
