import { badRequest } from "../../base/input/checks.ts";
import { parseJson } from "../../base/input/json.ts";

/** The size limit of one JSON document. It is large because Consul and etcd export all keys in a single document. */
const MAX_DOCUMENT_MIB = 128;

export interface Document {
  readonly value: unknown;
  /** The number of the line on which the document begins. */
  readonly line: number;
}

/** Parses the file `name` as a sequence of JSON objects and lists, with any white space. It holds one of them at a time. */
export async function* documentsIn(parts: AsyncIterable<string>, name: string): AsyncGenerator<Document, void> {
  let [text, depth, isInString, isEscaped] = ["", 0, false, false];
  let [line, firstLine] = [1, 1];
  const invalid = (problem: string): Error => badRequest(`Line ${firstLine} of ${name} is invalid. ${problem}`);
  const parse = (json: string, problem = ""): Document => {
    try {
      return { value: parseJson(json, { maxParts: Infinity, firstLine }), line: firstLine };
    } catch (error) {
      throw invalid(problem + (error as Error).message);
    }
  };
  for await (const part of parts) {
    let from = 0;
    for (let at = 0; at < part.length; at++) {
      const character = part.charAt(at);
      if (character === "\n") line += 1;
      if (depth === 0) {
        if (" \t\r\n".includes(character)) continue;
        [from, firstLine] = [at, line];
        if (!"{[".includes(character)) throw invalid("It has text outside of a JSON object or list.");
      }
      if (isEscaped) isEscaped = false;
      else if (character === "\\") isEscaped = true;
      else if (character === '"') isInString = !isInString;
      else if (isInString) continue;
      else if (character === "{" || character === "[") depth += 1;
      else if ((character === "}" || character === "]") && (depth -= 1) === 0) {
        yield parse(text + part.slice(from, at + 1));
        text = "";
      }
    }
    if (depth > 0) text += part.slice(from);
    if (text.length > MAX_DOCUMENT_MIB * 2 ** 20)
      throw invalid(
        `Its JSON does not end within ${MAX_DOCUMENT_MIB} MiB. Look for a missing bracket, or export fewer keys.`,
      );
  }
  if (depth > 0) parse(text, "What begins there is incomplete. ");
}
