import type { ValueBytes } from "../../paxos/messages.ts";
import { commandTexts } from "../../simulation/scenario/names.ts";

/** Turns a value's name in a scenario into its name on the page. */
export function valueText(name: string): string {
  return name
    .replace(/^barrier\(.*/, "barrier")
    .replace(/^no-op$/, "empty")
    .replace(/^members\((.*)\)$/, "list $1")
    .replace(/; learning (.*)/, " (+$1)");
}

/** The distinct labels of one slot's values. All barriers (the entries that new leaders add) share one label. */
export function chosenTexts(names: readonly string[]): string[] {
  return [...new Set(names.map(valueText))];
}

/** Whether a client wrote this value. The protocol writes the others for itself. */
export function isRequest(name: string): boolean {
  return valueText(name) === name;
}

/** The requests of clients in these values. */
export function requestsIn(values: readonly ValueBytes[]): string[] {
  return values.flatMap(commandTexts);
}

/** Whether a value names a customer in the seat-booking example, such as "Anna". Other values are in lower case. */
export function isPerson(value: string): boolean {
  return /^[A-Z][a-z]/.test(value);
}
