import { setMaxListeners } from "node:events";
import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import type { Protocol, Member, Prepared } from "./protocol.ts";
import { gateway, gatewayH2, grpc } from "./etcd-protocols.ts";
import type { Request } from "./grammar.ts";
import { http, websocket } from "./own-protocols.ts";
import type { Revisions, StateName } from "./states.ts";

const PROTOCOLS: Readonly<Record<Request["protocol"], Protocol>> = { http, websocket, grpc, gateway, gatewayH2 };
/** Bounds on what one burst sends, so that the attacker stays small. */
const MAX_BYTES = 64 * 1024 * 1024;
const MAX_COPIES = 50_000;

/** How copies of a request are sent. */
export interface Burst {
  readonly connections: number;
  /** Per connection, as far as the bounds above allow. */
  readonly copies: number;
  readonly reads: boolean;
  /** The attacker hangs up after this time, whatever is unanswered. */
  readonly hangUpMs: number;
}

/** Everything that is needed to send the same requests again. */
export interface Attack extends Burst {
  readonly state: StateName;
  readonly through: "leader" | "follower" | "all";
  readonly request: Request;
}

export interface Effect {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly ms: number;
  /** How often each error was the answer, or "ok". */
  readonly outcomes: ReadonlyMap<string, number>;
}

/** One request, to learn its cost. A watch never ends by itself. */
export function probeOf(state: StateName, request: Request, random: SeededRandom): Attack {
  const through = random.pick(["leader", "follower"] as const);
  return {
    state,
    through,
    connections: 1,
    copies: 1,
    reads: true,
    hangUpMs: request.kind === "watch" ? 100 : 1_000,
    request,
  };
}

export function burstOf(state: StateName, request: Request, random: SeededRandom): Attack {
  return {
    state,
    through: random.pick(["leader", "follower", "all"] as const),
    connections: random.pick([1, 8, 200]),
    copies: random.pick([24, 200, 2_400]),
    reads: random.chance(0.7),
    hangUpMs: random.pick([300, 2_000]),
    request,
  };
}

/** `members` has the leader first. */
export function launch(attack: Attack, members: readonly Member[], revisions: Revisions): Promise<Effect> {
  const { request, through } = attack;
  const targets = { leader: members.slice(0, 1), follower: members.slice(-1), all: members }[through];
  return sendBurst(PROTOCOLS[request.protocol](request, revisions), attack, targets);
}

export async function sendBurst(prepared: Prepared, burst: Burst, targets: readonly Member[]): Promise<Effect> {
  const { reads } = burst;
  const allowed = Math.min(MAX_COPIES, Math.ceil(MAX_BYTES / prepared.bytes));
  const connections = Math.min(burst.connections, allowed);
  const copies = Math.min(burst.copies, Math.floor(allowed / connections));
  const signal = AbortSignal.timeout(burst.hangUpMs);
  setMaxListeners(0, signal);
  const outcomes = new Map<string, number>();
  let receivedBytes = 0;
  const answered = (outcome: string): void => void outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
  const received = (bytes: number): void => void (receivedBytes += bytes);
  const beganMs = performance.now();
  await Promise.all(
    Array.from({ length: connections }, (_, index) =>
      prepared.send({ member: targets[index % targets.length] as Member, copies, reads, signal, answered, received }),
    ),
  );
  return { sentBytes: prepared.bytes * connections * copies, receivedBytes, ms: performance.now() - beganMs, outcomes };
}
