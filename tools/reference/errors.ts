import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ErrorCode, ERRORS } from "../../src/base/errors/table.ts";
import { ROOT } from "../programs.ts";
import { bullets, code, prose, restOfPage } from "./markdown.ts";

const SOURCE = "src/base/errors/table.ts";

/** Lists the error codes. The line comments that divide the table into groups become the headings. */
export function errorsReference(): Promise<string> {
  const [, ...groups] = readFileSync(join(ROOT, SOURCE), "utf8").split(/^ {2}\/\/ /m);
  const sections = groups.flatMap((group) => {
    const names = group.match(/(?<=^ {2})SYNOD_ERR_\w+/gm) as ErrorCode[];
    return [`## ${group.split("\n")[0]}`, bullets(names.map(entryOf))];
  });
  return restOfPage("docs/reference/errors.md", SOURCE, sections);
}

function entryOf(name: ErrorCode): string {
  const { status, retryable, outcomeUnknown, meaning } = ERRORS[name];
  const flags = `${retryable ? ", retryable" : ""}${outcomeUnknown ? ", outcome unknown" : ""}`;
  return `${code(name)} (${status}${flags}): ${prose(meaning)}`;
}
