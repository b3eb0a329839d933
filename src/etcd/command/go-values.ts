import { parseDuration } from "../../base/input/go-duration.ts";

/** The type of an option's value. An array lists the allowed values. Comma-separated lists are of kind "text". */
export type Kind = "text" | "boolean" | "integer" | "duration" | readonly string[];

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
