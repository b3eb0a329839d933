import type { JoinedWrites } from "../../engine/state-machine.ts";
import { COMMANDS, isRenewal } from "../command-table.ts";

/**
 * Merges all renewals among `writes` into one command, which is cheaper for the members than one command per renewal.
 * The merged command comes last, so that a renewal still finds a lease that was granted right before it.
 */
export function joinRenewals<T extends { readonly command: Uint8Array }>(writes: readonly T[]): JoinedWrites<T> {
  const renewals = writes.filter(({ command }) => isRenewal(command));
  if (renewals.length < 2) return { writes, commands: writes.map(({ command }) => command) };
  const others = writes.filter(({ command }) => !isRenewal(command));
  return {
    writes: [...others, ...renewals],
    commands: [...others.map(({ command }) => command), joined(renewals.map(({ command }) => command))],
  };
}

/**
 * A renewal is encoded as a command code and a lease id. The merged command is a command code followed by all the ids.
 */
function joined(renewals: readonly Uint8Array[]): Uint8Array {
  const bytes = renewals.reduce((sum, { length }) => sum + length - 1, 1);
  const command = new Uint8Array(bytes);
  command[0] = COMMANDS.renewLeases.code;
  let end = 1;
  for (const renewal of renewals) {
    command.set(renewal.subarray(1), end);
    end += renewal.length - 1;
  }
  return command;
}
