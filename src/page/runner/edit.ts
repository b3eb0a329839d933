import type { Command } from "../../simulation/scenario/script.ts";
import type { Recording } from "./recording.ts";

/**
 * Returns the script that runs up to frame `at` and then executes `command`. Every action on the page becomes a
 * scenario line this way, so the history, the shared link and the test file are all the same text.
 */
export function continueFrom({ script, frames }: Recording, at: number, command: string): string {
  const frame = frames[at];
  if (frame === undefined) return `${command}\n`;
  const isEnd = frames[at + 1]?.command !== frame.command;
  // If the frame ends its command, keep all commands before the next frame's. Some, such as `hold`, have no frame.
  const end = isEnd ? (frames[at + 1]?.command ?? script.commands.length) : frame.command;
  const done = script.commands.slice(0, end).filter(({ name }) => name !== "#");
  if (isEnd) return `${[...done.map(lineOf), command].join("\n")}\n`;
  // The frame is in the middle of a command, so stop that command early.
  const present = script.commands[frame.command] as Command;
  const messages = frames.filter(({ message, command: of }, index) => of === frame.command && index <= at && message);
  const words = present.words.filter((word) => !word.startsWith("stop="));
  const last = lineOf({ ...present, words: [...words, `stop=${messages.length}`] });
  return `${[...done.map(lineOf), last, command].join("\n")}\n`;
}

function lineOf({ name, words, body }: Command): string {
  const line = [name, ...words].join(" ");
  return name === "repeat" ? [line, ...body.map((each) => `  ${lineOf(each)}`), "end"].join("\n") : line;
}

const NAMES = ["Anna", "Ben", "Cleo", "Dan", "Eva", "Finn", "Gus", "Hana"];

/**
 * The value for the player's next write: the name of a customer who books a seat (Anna, Ben, …, then Anna2). The name
 * of a customer who was turned away is used again.
 */
export function unusedValue({ frames }: Recording): string {
  const asking = frames.at(-1)?.people.filter(({ status }) => status !== "turned away");
  const used = new Set(asking?.map(({ name }) => name));
  for (let index = 0; ; index++) {
    const round = Math.floor(index / NAMES.length) + 1;
    const value = `${NAMES[index % NAMES.length]}${round === 1 ? "" : round}`;
    if (!used.has(value)) return value;
  }
}
