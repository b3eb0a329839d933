import { decodeValue } from "../../paxos/value.ts";
import { COMMANDS, traitsOf } from "../../store/command-table.ts";
import type { DecidedLog } from "./coordination/check-journal.ts";

/** The commands of a run, in the order of the log. */
function* commandsOf(log: DecidedLog): Generator<Uint8Array> {
  for (let slot = 1; slot <= log.through; slot++) {
    const bytes = log.decided(slot);
    const value = bytes === undefined ? null : decodeValue(bytes);
    if (value?.kind === "commands") yield* value.commands;
  }
}

/** How often each type of command is in the log, named like "command put". Types that it lacks are left out. */
export function countCommands(log: DecidedLog): Map<string, number> {
  const codes = Array.from(commandsOf(log), (command) => traitsOf(command)?.code);
  const counts = Object.entries(COMMANDS).map(([type, { code }]): [string, number] => [
    `command ${type}`,
    codes.filter((each) => each === code).length,
  ]);
  return new Map(counts.filter(([, count]) => count > 0));
}
