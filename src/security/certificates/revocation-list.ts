// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 does not load without this polyfill.
import "reflect-metadata";
import { PemConverter, X509Crl } from "@peculiar/x509";

/** The serial numbers in one list in DER, or in any number of lists in PEM. Throws if the file is damaged. */
export function revokedSerials(file: Buffer): Set<bigint> {
  const text = file.toString("latin1");
  const begun = text.split("-----BEGIN").length - 1;
  const lists = begun === 0 ? [new Uint8Array(file)] : PemConverter.decode(text);
  if (lists.length < begun) throw new Error("a revocation list is incomplete");
  return new Set(lists.flatMap((der) => serialsOf(new X509Crl(der))));
}

function serialsOf(list: X509Crl): bigint[] {
  // RFC 5280 requires this field. Without it, the parser finds no entries, and revoked certificates would pass.
  if (list.nextUpdate === undefined) throw new Error("a revocation list lacks the time of its next update");
  return list.entries.map((entry) => BigInt(`0x${entry.serialNumber}`));
}
