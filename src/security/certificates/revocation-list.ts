import { createSecureContext } from "node:tls";

const INTEGER = 0x02;
const SEQUENCE = 0x30;
const PEM_LIST = /(?<=-----BEGIN (?:X509 )?CRL-----)[^-]*(?=-----END (?:X509 )?CRL-----)/g;

/**
 * The serial numbers in one list in DER, or in any number of lists in PEM. Throws if the file is corrupt.
 *
 * Node cannot list them. `@peculiar/x509` needs seconds for a few thousand, which would block a leader until it loses
 * its leadership.
 */
export function revokedSerials(file: Buffer): Set<bigint> {
  const text = file.toString("latin1");
  const begun = text.split("-----BEGIN").length - 1;
  const lists = begun === 0 ? [file] : (text.match(PEM_LIST) ?? []).map((each) => Buffer.from(each, "base64"));
  if (lists.length < begun || file.length === 0) throw new Error("a revocation list is incomplete");
  return new Set(lists.flatMap((der) => [...valuesIn(der)].flatMap(serialsOf)));
}

/** The revoked serial numbers in one certificate revocation list (RFC 5280, section 5.1). */
function serialsOf(list: Value): bigint[] {
  // Let OpenSSL validate the revocation list: this call throws if it is malformed.
  createSecureContext({ crl: `-----BEGIN X509 CRL-----\n${list.whole.toString("base64")}\n-----END X509 CRL-----` });
  const fields = [...valuesIn(firstIn(list, SEQUENCE).content)];
  const [_algorithm, _issuer, entries] = fields.filter(({ tag }) => tag === SEQUENCE);
  if (entries === undefined) return [];
  return Array.from(valuesIn(entries.content), (entry) =>
    BigInt(`0x${firstIn(entry, INTEGER).content.toString("hex")}`),
  );
}

interface Value {
  readonly tag: number;
  readonly content: Buffer;
  readonly whole: Buffer;
}

function firstIn({ content }: Value, tag: number): Value {
  const [first] = valuesIn(content);
  if (first?.tag !== tag) throw new Error("a revocation list is corrupt");
  return first;
}

/** In DER, a value is a tag, a length and the content. A length above 127 begins with the number of its bytes. */
function* valuesIn(der: Buffer): Generator<Value> {
  for (let at = 0; at < der.length;) {
    const size = der.readUInt8(at + 1);
    const start = at + 2 + Math.max(size - 0x80, 0);
    const end = start + (size < 0x80 ? size : der.readUIntBE(at + 2, size - 0x80));
    if (end > der.length) throw new Error("a revocation list is incomplete");
    yield { tag: der.readUInt8(at), content: der.subarray(start, end), whole: der.subarray(at, end) };
    at = end;
  }
}
