import type { ErrorCode } from "../../../src/base/errors/table.ts";
import type { Refusal, StateMachine } from "../../../src/engine/state-machine.ts";
import { ReplicatedState } from "../../../src/engine/state/replicated-state.ts";
import { parseKeys } from "../../../src/security/cluster-key/key.ts";
import type { MemberOptions } from "../../../src/server/process/node-options.ts";
import { type RunningMember, startMember } from "../../../src/server/process/start.ts";
import { MemberService } from "../../../src/server/service/member-service.ts";

export const KEY = "0123456789abcdef".repeat(4);
export type CountingMember = RunningMember<MemberService>;
type Count = { readonly type: "counted"; readonly count: number } | Refusal;

/** Counts its commands. It has no table, so its log must stay too short for a snapshot. */
class CounterState extends ReplicatedState<Count> {
  #count = 0;

  protected execute(): Count {
    return { type: "counted", count: ++this.#count };
  }

  protected get ownTables(): [] {
    return [];
  }
}

export function startCounter(options: MemberOptions, name = "counter"): Promise<CountingMember> {
  const machine: StateMachine<CounterState, Count> = {
    name,
    versions: { first: 1, newest: 1 },
    create: () => new CounterState(machine),
    commands: { grows: () => false, isSafeToRetry: () => false },
    results: {
      refusal: (code: ErrorCode) => ({ type: "refused", code }),
      write: (writer, result) => writer.u8(1).text(JSON.stringify(result)),
      read: (reader) => JSON.parse(reader.text()) as Count,
      mix: (checksum) => checksum,
    },
  };
  const usual = {
    keys: parseKeys(KEY, "key"),
    sharesThread: true,
    logLevel: "silent",
    storage: { segmentBytes: 65_536 },
  };
  return startMember({ ...usual, ...options }, machine, (parts) => new MemberService(parts));
}

export function count({ service }: CountingMember): Promise<unknown> {
  return new Promise((resolve) => service.submit(Uint8Array.of(1), resolve));
}
