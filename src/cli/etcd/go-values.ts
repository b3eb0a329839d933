/** A list is a text with commas. An array names the allowed texts. */
export type Kind = "text" | "boolean" | "integer" | "duration" | readonly string[];

const UNIT_MS = { ns: 1e-6, us: 1e-3, µs: 1e-3, μs: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const DURATION_PART = /(\d+\.?\d*|\.\d+)(ns|[uµμ]s|ms|s|m|h)/gy;

/** Reads a duration in Go's syntax, such as `1h30m`, as milliseconds. */
export function parseDuration(text: string): number | null {
  if (text === "0") return 0;
  const parts = [...text.matchAll(DURATION_PART)];
  if (text === "" || parts.map(([part]) => part).join("") !== text) return null;
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS], 0);
}

/** In Go's flags, a leading zero means octal, and underscores can separate digits. */
function parseInteger(text: string): number | null {
  const match = /^([+-]?)(0x[\da-f]+|0[ob]\d+|\d+)$/i.exec(text.replace(/(?<=[\da-z])_(?=[\da-f])/gi, ""));
  const size = Number(match?.[2]?.replace(/^0(?=\d)/, "0o"));
  if (!(size <= 2 ** 64)) return null;
  return match?.[1] === "-" ? -size : size;
}

function parseBoolean(text: string): boolean | null {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true;
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : null;
}

/** Null if Go's flags would refuse the text. A duration becomes milliseconds. */
export function parseValue(kind: Kind, text: string): string | number | boolean | null {
  if (kind === "boolean") return parseBoolean(text);
  if (kind === "integer") return parseInteger(text);
  if (kind === "duration") return parseDuration(text);
  return kind === "text" || kind.includes(text) ? text : null;
}

export function describeKind(kind: Kind): string {
  if (typeof kind !== "string") return `one of ${kind.join(", ")}`;
  return { text: "a text", boolean: "true or false", integer: "a whole number", duration: "a time such as 5s" }[kind];
}
