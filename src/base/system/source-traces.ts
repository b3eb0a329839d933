// Makes stack traces name the sources instead of the bundle. The build loads this first in each process and thread.
// Node's own --enable-source-maps reads all maps at the start. This reads a map when a trace first needs it.
import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { dirname, join } from "node:path";

const BUNDLE = import.meta.dirname;
const maps = new Map<string, SourceMap>();

function mapOf(file: string): SourceMap {
  return maps.getOrInsertComputed(file, () => new SourceMap(JSON.parse(readFileSync(`${file}.map`, "utf8"))));
}

function withSource(trace: string, frame: NodeJS.CallSite): string {
  const [file, line, column] = [frame.getFileName(), frame.getLineNumber(), frame.getColumnNumber()];
  if (!file || dirname(file) !== BUNDLE || line === null || column === null) return trace;
  try {
    const entry = mapOf(file).findEntry(line - 1, column - 1);
    // Leave the stack frame unchanged if the bundler generated its line, which then has no source file.
    if (!("originalSource" in entry) || entry.generatedLine !== line - 1) return trace;
    const source = `${join(BUNDLE, entry.originalSource)}:${entry.originalLine + 1}`;
    return trace.replace(`${file}:${line}:${column}`, () => source);
  } catch {
    // Keep the unmapped trace if a source map cannot be read, as without file descriptors. The original error matters
    // more.
    return trace;
  }
}

const format = Error.prepareStackTrace;
Error.prepareStackTrace = (error, frames) => frames.reduce(withSource, String(format(error, frames)));
