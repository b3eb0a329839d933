/** One line of a script: a command and its arguments. A comment has the name `#` and one argument. */
export interface Command {
  /** The 1-based line number, for error messages. */
  readonly line: number;
  readonly name: string;
  readonly words: readonly string[];
  /** The commands between `repeat` and `end`. Empty for all other commands. */
  readonly body: readonly Command[];
}

export interface Script {
  /** The comment at the top, which explains the scenario. */
  readonly about: readonly string[];
  readonly commands: readonly Command[];
}

/** An invalid line, a command that cannot be carried out, or an expectation that is not met. */
export class ScenarioError extends Error {
  override name = "ScenarioError";
  readonly line: number;

  constructor(line: number, message: string, options?: ErrorOptions) {
    super(`line ${line}: ${message}`, options);
    this.line = line;
  }
}

/** Scripts are read into memory as a whole, so their size is limited. */
const MAX_SCRIPT_LENGTH = 1_000_000;

/**
 * Parses a script. One command per line, `#` starts a comment, `repeat N` … `end` encloses commands. Throws
 * `ScenarioError`.
 */
export function parseScript(text: string): Script {
  if (text.length > MAX_SCRIPT_LENGTH) throw new ScenarioError(1, "the script is too long");
  const lines = text.split(/\r?\n/);
  const about: string[] = [];
  for (const line of lines) {
    if (!line.startsWith("#")) break;
    about.push(line.replace(/^#\s?/, ""));
  }
  const reader = new CommandReader(lines);
  return { about, commands: reader.readUntilEnd(null) };
}

class CommandReader {
  readonly #lines: readonly string[];
  #next = 0;

  constructor(lines: readonly string[]) {
    this.#lines = lines;
  }

  /**
   * Reads commands up to the `end` of the `repeat` on line `opened`, or up to the end of the script if `opened` is
   * null.
   */
  readUntilEnd(opened: number | null): Command[] {
    const commands: Command[] = [];
    while (this.#next < this.#lines.length) {
      const line = this.#next + 1;
      const text = this.#lines[this.#next] as string;
      const [name, ...words] = wordsOf(text);
      this.#next += 1;
      if (text.startsWith("#")) commands.push({ line, name: "#", words: [text.replace(/^#\s?/, "")], body: [] });
      if (name === undefined) continue;
      if (name === "end") {
        if (opened === null) throw new ScenarioError(line, "end without repeat");
        return commands;
      }
      commands.push({ line, name, words, body: name === "repeat" ? this.readUntilEnd(line) : [] });
    }
    if (opened !== null) throw new ScenarioError(opened, "repeat without end");
    return commands;
  }
}

function wordsOf(line: string): string[] {
  return line
    .replace(/(^|\s)#.*$/, "")
    .split(/\s+/)
    .filter((word) => word !== "");
}
