import { ByteReader } from "../../src/base/codec/byte-reader.ts";
import { ByteWriter } from "../../src/base/codec/byte-writer.ts";
import { type Ballot, compareBallots, maxBallot, ZERO_BALLOT } from "../../src/paxos/ballot.ts";
import { readBallot, writeBallot } from "../../src/paxos/encoding.ts";
import { ballotName } from "../../src/simulation/scenario/names.ts";
import { Violation } from "../../src/simulation/scenario/violation.ts";
import { COMMANDS } from "../../src/store/command-table.ts";
import { decodeCommand, encodeCommand } from "../../src/store/commands.ts";
import { keyFromText, keyToText } from "../../src/store/key.ts";
import { refused } from "../../src/store/results.ts";

/**
 * A command that depends on leadership, like the revocation of a lease. The leader issues one now and then and names
 * its ballot. No release has such a command yet, so `led-patches.ts` adds this one to ordinary members (rule 10,
 * leadership from the log).
 */
const KEY = "\0led";

export const OUTDATED = refused("SYNOD_ERR_PRECONDITION");

export function ledCommand(ballot: Ballot): Uint8Array {
  const value = writeBallot(new ByteWriter(32), ballot).take();
  return encodeCommand({ type: "put", key: keyFromText(KEY), value, prevRevision: null, retry: { kind: "none" } });
}

/** The ballot under which the command was issued. Null for commands of clients. */
export function issuedUnder(bytes: Uint8Array): Ballot | null {
  if (bytes[0] !== COMMANDS.put.code) return null;
  const command = decodeCommand(bytes);
  return command.type === "put" && keyToText(command.key) === KEY ? readBallot(new ByteReader(command.value)) : null;
}

/** Whether the command was issued at a lower ballot than `ballot`. */
export function isOutdated(bytes: Uint8Array, ballot: Ballot): boolean {
  const issued = issuedUnder(bytes);
  return issued !== null && compareBallots(issued, ballot) < 0;
}

/** A command of a former leader took effect after a later leader had taken over. */
export class StaleLeader extends Violation {
  override name = "StaleLeader";
}

/** Checks a command that takes effect: throws if a later leader had taken over before. */
export function tookEffect(bytes: Uint8Array, leaderBallot: Ballot): void {
  const issued = issuedUnder(bytes);
  if (issued === null || compareBallots(issued, leaderBallot) >= 0) return;
  throw new StaleLeader(
    `a command issued at ${ballotName(issued)} took effect behind the barrier of ${ballotName(leaderBallot)}`,
  );
}

/** Follows the leaders of a log, to tell which of its commands take effect. */
export class JudgedLog {
  #leaderBallot = ZERO_BALLOT;

  leads(ballot: Ballot): void {
    this.#leaderBallot = maxBallot(this.#leaderBallot, ballot);
  }

  effective(commands: readonly Uint8Array[]): Uint8Array[] {
    return commands.filter((command) => !isOutdated(command, this.#leaderBallot));
  }
}
