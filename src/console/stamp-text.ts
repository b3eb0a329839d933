import { timeText } from "../base/text/times.ts";
import type { Stamp } from "../store/records.ts";
import { reveal } from "../base/text/byte-text.ts";

export function stampText({ timeMs, author = "an unknown author" }: Stamp): string {
  return timeMs === undefined ? "time and author unknown" : `${timeText(timeMs)} by ${reveal(author)}`;
}
