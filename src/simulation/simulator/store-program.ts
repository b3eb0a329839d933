import type { StateLimits } from "../../store/limits.ts";
import { StoreMember } from "../../store/member/store-member.ts";
import { storeMachine } from "../../store/store-state.ts";
import type { Computer, Program } from "./computer.ts";

export type StoreComputer = Computer<StoreMember>;

/** How long the store keeps old revisions. Shorter than the default, so that long runs reach it. */
const RETENTION = { ms: 10 * 60_000 };

/** The key-value store as the program of a simulated computer. `limits` defaults to the production limits. */
export function storeProgram(limits?: StateLimits): Program<StoreMember> {
  return {
    loadMachine: () => storeMachine(limits),
    createMember: (parts) => new StoreMember(parts, { retention: RETENTION }),
  };
}
