/** A header. It is checked once, however often the client refers to it in the HPACK table. */
export interface Field {
  readonly name: string;
  readonly value: string;
  /** The size as HPACK counts it. */
  readonly size: number;
  readonly kind: number;
}

/** The headers of a well-formed request. */
export interface RequestHead {
  readonly method: string;
  readonly path: string;
  readonly contentType: string;
  readonly contentLength: number | undefined;
  readonly fields: readonly Field[];
  /** The sum of the fields' sizes. */
  readonly size: number;
}

/** Each pseudo-header has its own bit flag, with a value less than `regular`. */
const Kind = {
  method: 1,
  scheme: 2,
  path: 4,
  authority: 8,
  regular: 16,
  contentType: 17,
  contentLength: 18,
  invalid: 19,
} as const;
const REQUIRED = Kind.method | Kind.scheme | Kind.path;

const KINDS = new Map<string, number>([
  [":method", Kind.method],
  [":scheme", Kind.scheme],
  [":path", Kind.path],
  // Any value is fine: etcd's client 3.5.0 sends one that is not a host name.
  [":authority", Kind.authority],
  ["content-type", Kind.contentType],
  ["content-length", Kind.contentLength],
  ["connection", Kind.invalid],
  ["keep-alive", Kind.invalid],
  ["proxy-connection", Kind.invalid],
  ["transfer-encoding", Kind.invalid],
  ["upgrade", Kind.invalid],
]);

function kindOf(name: string, value: string): number {
  if (/[\0\r\n]/.test(value) || (name === "te" && value !== "trailers")) return Kind.invalid;
  if (name === "content-length" && !/^\d{1,15}$/.test(value)) return Kind.invalid;
  return KINDS.get(name) ?? (/^[!-9;-@[-~]+$/.test(name) ? Kind.regular : Kind.invalid);
}

export function field(name: string, value = ""): Field {
  return { name, value, size: name.length + value.length + 32, kind: kindOf(name, value) };
}

/** Returns undefined if the request is malformed (RFC 9113, section 8.1.1). */
export function requestHead(fields: readonly Field[]): RequestHead | undefined {
  let method = "";
  let path = "";
  let contentType = "";
  let contentLength: number | undefined;
  let size = 0;
  let seen = 0;
  for (const each of fields) {
    const { kind, value } = each;
    if (kind === Kind.invalid) return undefined;
    if (kind < Kind.regular && (seen & (kind | Kind.regular)) !== 0) return undefined;
    seen |= Math.min(kind, Kind.regular);
    size += each.size;
    if (kind === Kind.method) method = value;
    else if (kind === Kind.path) path = value;
    else if (kind === Kind.contentType) contentType = value;
    else if (kind === Kind.contentLength) contentLength = Number(value);
  }
  if ((seen & REQUIRED) !== REQUIRED || path === "") return undefined;
  return { method, path, contentType, contentLength, fields, size };
}

export function validTrailers(fields: readonly Field[]): boolean {
  return fields.every(({ kind }) => kind >= Kind.regular && kind !== Kind.invalid);
}
