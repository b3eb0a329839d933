// Every text file from a user is decoded here. Stored values are bytes, and never pass through this.
import { readFile } from "node:fs/promises";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { badRequest } from "./checks.ts";

/** The length of the byte order marks of UTF-16. The decoder for UTF-8 skips its mark by itself. */
const MARK_BYTES = 2;

/** Returns a function that decodes the consecutive parts of the file `name`, which begins with `start`. */
function decoderOf(start: Uint8Array, name: string): (part: Uint8Array, isLast: boolean) => string {
  const decoder = new TextDecoder(getBOMEncoding(start) ?? "utf-8", { fatal: true });
  let line = 1;
  return (part, isLast) => {
    try {
      const text = decoder.decode(part, { stream: !isLast });
      if (!isLast) line += lineBreaksIn(text);
      return text;
    } catch {
      // A part can begin in the middle of a character, so replacement characters at its start do not count.
      const [valid = ""] = new TextDecoder(decoder.encoding).decode(part).split(/(?<=[^\ufffd])\ufffd/, 1);
      const place = `line ${line + lineBreaksIn(valid)}`;
      throw badRequest(`${name} is not valid ${decoder.encoding.toUpperCase()} in ${place}. Save it as UTF-8.`);
    }
  };
}

function lineBreaksIn(text: string): number {
  return text.split("\n").length - 1;
}

/** The text of the file `name`: UTF-8, or what its byte order mark says. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function decodeText(bytes: Uint8Array, name: string): string {
  return decoderOf(bytes, name)(bytes, true);
}

export async function readText(path: string): Promise<string> {
  return decodeText(await readFile(path), path);
}

/** Like `decodeText`, for a file that is too large to hold. */
export async function* decodeParts(parts: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<string, void> {
  let start = Buffer.alloc(0);
  let decode: ReturnType<typeof decoderOf> | undefined;
  for await (const part of parts) {
    if (decode !== undefined) yield decode(part, false);
    else if ((start = Buffer.concat([start, part])).length >= MARK_BYTES)
      yield (decode = decoderOf(start, name))(start, false);
  }
  yield decode === undefined ? decodeText(start, name) : decode(new Uint8Array(), true);
}
