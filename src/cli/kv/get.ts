import { isUtf8 } from "node:buffer";
import { badRequest } from "../../base/input/checks.ts";
import { send } from "../../engine/calls/http-call.ts";
import { chooseEndpoint } from "../endpoint.ts";
import { requireNoTerminal } from "../output.ts";
import type { ReadFlags } from "./read.ts";

/** Longer than the member's own timeout for finding a leader. */
const CALL_MS = 30_000;

/** Scripts call this in loops, so it makes one HTTP request. Loading the client would exceed its budget of CPU time. */
export async function get(key: string, flags: ReadFlags): Promise<void> {
  if (flags.json === true) return (await import("./read.ts")).getJson(key, flags);
  // URL parsers resolve these as relative path segments, in any encoding.
  if (key === "." || key === "..")
    throw badRequest(`The command line cannot get the key "${key}" this way. Add --json.`);
  const url = new URL(`/v1/kv/${encodeURIComponent(key)}`, await chooseEndpoint(flags.endpoint));
  if (flags.local === true) url.searchParams.set("consistency", "local");
  if (flags.revision !== undefined) url.searchParams.set("revision", String(flags.revision));
  const { body } = await send({ method: "GET", url, timeoutMs: CALL_MS });
  if (!isPrintable(body)) requireNoTerminal("The value");
  process.stdout.write(body);
  if (process.stdout.isTTY) process.stdout.write("\n");
}

/** Whether a terminal would display the value verbatim. Terminals interpret some control characters. */
function isPrintable(value: Buffer): boolean {
  return isUtf8(value) && !/[^\P{Cc}\t\r\n]/u.test(value.toString("utf8"));
}
