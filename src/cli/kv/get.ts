import { isUtf8 } from "node:buffer";
import { badRequest } from "../../base/input/checks.ts";
import { hasControlCharacter } from "../../base/text/printable.ts";
import { send } from "../../engine/calls/http-call.ts";
import { callMember } from "../endpoint.ts";
import { requireNoTerminal } from "../output.ts";
import type { ReadFlags } from "./read.ts";

/** The request timeout. It is longer than the time for which a member waits for a leader. */
const CALL_MS = 30_000;

/** `synod kv get`. Uses plain HTTP, because scripts call it in loops and the client is slow to load. */
export async function get(key: string, flags: ReadFlags): Promise<void> {
  if (flags.json === true) return (await import("./read.ts")).getJson(key, flags);
  // The keys "." and ".." cannot be put in a URL: parsers resolve them as relative paths, even if percent-encoded.
  if (key === "." || key === "..")
    throw badRequest(`The command line cannot get the key "${key}" this way. Add --json.`);
  const revision =
    flags.time === undefined ? flags.revision : await (await import("./read.ts")).revisionOfKey(key, flags);
  const { body } = await callMember(flags.endpoint, (member) => {
    const url = new URL(`/v1/kv/${encodeURIComponent(key)}`, member);
    if (flags.local === true) url.searchParams.set("consistency", "local");
    if (revision !== undefined) url.searchParams.set("revision", String(revision));
    return send({ method: "GET", url, timeoutMs: CALL_MS });
  });
  if (process.stdout.isTTY && !isPrintable(body)) requireNoTerminal("The value");
  process.stdout.write(body);
  if (process.stdout.isTTY) process.stdout.write("\n");
}

/** Whether a terminal would display the value verbatim. Terminals interpret some control characters. */
function isPrintable(value: Buffer): boolean {
  return isUtf8(value) && !hasControlCharacter(value.toString("utf8").replace(/[\t\r\n]/g, ""));
}
