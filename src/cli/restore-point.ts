import { type Command, InvalidArgumentError, Option } from "commander";
import { ID_PATTERN } from "../paxos/ids.ts";
import { parsePositive, parseSeconds } from "./value-parsers.ts";

/** Adds the options that choose a point in an archive. */
export function withPoint(
  command: Command,
  hint = "default: the end of the archive",
  cluster = "use this timeline of the archive; `synod backup list` shows the ids",
): Command {
  return command
    .option("--revision <revision>", `use the state at this revision (${hint})`, parsePositive)
    .addOption(timeOption())
    .option("--cluster <id>", cluster, parseTimelineId);
}

export function timeOption(): Option {
  return new Option("--time <time>", "use the state at this time by the leader's clock, such as 2026-01-31T12:00:00Z")
    .argParser(parseTime)
    .conflicts("revision");
}

/** Parses a time, or a duration before now, to milliseconds since 1970. */
export function parseSince(text: string): number {
  return Math.max(
    0,
    /^[\d.]+(ms|s|m|h|d)$/.test(text) ? Date.now() - 1_000 * parseSeconds(text) : Date.parse(parseTime(text)),
  );
}

/** The forms of ISO 8601 that `date`, `git log` and PowerShell print. */
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?) ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)$/i;

function parseTime(text: string): string {
  const [, day = "", clock = "", hours, minutes = "00"] = TIME.exec(text) ?? [];
  const time = `${day}T${clock.replace(",", ".")}${hours === undefined ? "Z" : `${hours}:${minutes}`}`;
  // Check that the day exists, because `Date.parse` accepts February 30 as a day in March.
  if (!Number.isNaN(Date.parse(time)) && new Date(day).toJSON()?.startsWith(day)) return time;
  throw new InvalidArgumentError("Give a time with its zone, such as 2026-01-31T12:00:00Z.");
}

export function parseTimelineId(text: string): string {
  if (/^[0-9a-f]{32}(\.[1-9]\d{0,5})?$/.test(text)) return text;
  throw new InvalidArgumentError("Give an id that `synod backup list` shows.");
}

export function parseClusterId(text: string): string {
  if (ID_PATTERN.test(text)) return text;
  throw new InvalidArgumentError("Give the id that `synod status` shows.");
}
