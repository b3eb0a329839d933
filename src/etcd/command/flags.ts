import { badRequest } from "../../base/input/checks.ts";
import { findOption, Given, suggestion } from "./given-options.ts";
import { OPTIONS } from "./option-table.ts";

/** Parses flags in Go's syntax: one or two dashes, and a boolean flag takes a value only after `=`. */
export function readFlags(args: readonly string[]): Given {
  if (args[0] === "gateway" || args[0] === "grpc-proxy")
    throw badRequest(`synod has no ${args[0]}. Run it with etcd's own program.`);
  const given = new Given();
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, written, inline] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    // The error gives the argument's position and not its text, which may be a part of a password.
    const position = args.length - rest.length;
    if (written === undefined)
      throw badRequest(`Argument ${position} is not a valid flag. A switch takes its value as in --pre-vote=true.`);
    const name = findOption(written);
    if (name === undefined) throw badRequest(`The flag --${written} is unknown.${suggestion(written)}`);
    const text = inline ?? (OPTIONS[name].kind === "boolean" ? "true" : rest.shift());
    // Unlike Go, never take the next flag as a value. Otherwise `--name $UNSET --client-cert-auth` would silently lose
    // its second flag.
    if (text === undefined || (inline === undefined && isFlag(text))) throw badRequest(`--${written} needs a value.`);
    given.set(name, text, `--${written}`);
  }
  return given;
}

function isFlag(word: string): boolean {
  return findOption(/^--?([^=]+)/.exec(word)?.[1] ?? "") !== undefined;
}
