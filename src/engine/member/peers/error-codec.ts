import { type ByteReader, DecodeError } from "../../../base/codec/byte-reader.ts";
import type { ByteWriter } from "../../../base/codec/byte-writer.ts";
import { SynodError } from "../../../base/errors/synod-error.ts";
import { ERRORS, type ErrorCode } from "../../../base/errors/table.ts";

/** Writes a coded error for a peer. Omits its `details`. */
export function writeError(writer: ByteWriter, error: SynodError): ByteWriter {
  return writer.text(error.code).text(error.message);
}

/** Throws `DecodeError` for an error code that this version does not know. */
export function readError(reader: ByteReader): SynodError {
  const code = reader.text();
  const message = reader.text();
  if (!Object.hasOwn(ERRORS, code)) throw new DecodeError(`unknown error code ${code}`);
  return new SynodError(code as ErrorCode, message);
}
