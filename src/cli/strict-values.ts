import { type Argument, type Command, InvalidArgumentError, type Option } from "commander";
import { editDistance } from "../base/input/nearest.ts";
import { hasControlCharacter } from "../base/text/printable.ts";

/**
 * The names of options and arguments that may be any text, even empty. `kv del --prefix ""` is still refused, because
 * that argument is named "key".
 */
const ANY_TEXT: ReadonlySet<string> = new Set(["value", "prefix", "command"]);
/**
 * Options and arguments that take any text but the empty one. "endpoint" is here because line breaks may separate URLs.
 */
const NON_EMPTY_TEXT: ReadonlySet<string> = new Set(["key", "lock-key", "password", "endpoint"]);

/** The environment variables that users may set. Similar names are refused as misspellings. */
export const VARIABLES = [
  "SYNOD_ALLOW_HOST",
  "SYNOD_CREDENTIALS",
  "SYNOD_ENDPOINT",
  "SYNOD_FENCING_TOKEN",
  "SYNOD_HOLD_STATE_VERSION",
  "SYNOD_KEY_DIR",
  "SYNOD_LOCK_KEY",
  "SYNOD_REVERT_DIR",
  "SYNOD_SECURE",
];

/** Puts the shared checks in front of the parser of each option and argument, also in subcommands. */
export function checkValues(command: Command): void {
  const given = new Set<string>();
  for (const option of command.options) {
    if (option.required) checkFirst(option, true);
    if (!option.required && !option.negate) continue;
    command.on(`option:${option.name()}`, () => {
      const name = option.attributeName();
      if (given.has(name))
        command.error(`error: option '${option.flags}' would replace an earlier value of that option`);
      given.add(name);
    });
  }
  for (const argument of command.registeredArguments) checkFirst(argument, false);
  command.commands.forEach(checkValues);
}

function checkFirst(taker: Option | Argument, isOption: boolean): void {
  const name = taker.name();
  if (ANY_TEXT.has(name)) return;
  const parse = taker.parseArg ?? ((text: string): unknown => text);
  taker.argParser((text, earlier: unknown) => {
    // Refuse an empty value, as from an unset shell variable. As a path, it would mean the current directory.
    if (text === "") throw new InvalidArgumentError("It must not be empty.");
    if (NON_EMPTY_TEXT.has(name)) return parse(text, earlier);
    if (text.trim() === "" || hasControlCharacter(text))
      throw new InvalidArgumentError("It must not be blank, or have a line break or another control character.");
    // Refuse a value that looks like an option: in `--data $UNSET --yes`, `--yes` would become the value of `--data`.
    if (isOption && text.startsWith("--")) throw new InvalidArgumentError("It looks like an option, not like a value.");
    return parse(text, earlier);
  });
}

/**
 * Refuses a variable such as SYNOD_ENDPOINTS, unless the one that was meant is set too. Other unknown names pass:
 * Kubernetes sets SYNOD_PORT and more for a Service with that name.
 */
export function refuseMisspelledVariables(command: Command): void {
  const unknown = Object.keys(process.env).filter((name) => name.startsWith("SYNOD") && !VARIABLES.includes(name));
  for (const meant of VARIABLES.filter((name) => process.env[name] === undefined)) {
    const typos = meant.length > "SYNOD_SECURE".length ? 2 : 1;
    const name = unknown.find((each) => editDistance(each, meant) <= typos);
    if (name !== undefined) command.error(`error: unknown environment variable ${name} (did you mean ${meant}?)`);
  }
}
