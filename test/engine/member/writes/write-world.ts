import { SynodError } from "../../../../src/base/errors/synod-error.ts";
import type { ErrorCode } from "../../../../src/base/errors/table.ts";
import { type BatchLimits, WriteRouter } from "../../../../src/engine/member/writes/write-router.ts";
import { withEngineCommands } from "../../../../src/engine/state/commands.ts";
import { ZERO_BALLOT } from "../../../../src/paxos/ballot.ts";
import type { MemberId } from "../../../../src/paxos/ids.ts";
import { memberIdOf } from "../../../../src/simulation/scenario/names.ts";
import { decodeCommand } from "../../../../src/store/commands.ts";
import { keyToText } from "../../../../src/store/key.ts";
import type { Result } from "../../../../src/store/results.ts";
import { STORE } from "../../../../src/store/store-state.ts";
import { withoutEtcdPrincipal } from "../../../../src/store/etcd-users/etcd-principal.ts";
import { plain } from "../outcome.ts";
import { TIME_BALLOT } from "../../../store/helpers.ts";
import type { WriteEnd } from "../../../../src/engine/member/member-parts.ts";
import { WriteAdmission, type WriteLimits } from "../../../../src/engine/member/writes/write-admission.ts";
import type { Context } from "../../../../src/engine/member/context.ts";
import type { SpaceGuard } from "../../../../src/engine/member/quota/space-guard.ts";
import { fake } from "../fake.ts";
import { LARGE_MEMORY } from "../../../../src/engine/member/memory-plan.ts";

const COMMAND_RULES = withEngineCommands(STORE.commands);

/** A batch that the router sent. `to` is null if it was proposed here. */
export interface SentBatch {
  readonly id: number;
  readonly to: MemberId | null;
  readonly commands: readonly Uint8Array[];
  /** For proposals: whether the batch was marked as growing the state. */
  readonly grows?: boolean;
}

/** A router with a fake member that tests control. It starts as a follower of member 1. */
export class WriteWorld {
  readonly admission: WriteAdmission;
  readonly router: WriteRouter;
  nowMs = 0;
  wallMs = 0;
  /** The fake clock logs the time in the first proposal, and then once a second. */
  #loggedAtMs = -Infinity;
  leads = false;
  roomBytes = Infinity;
  campaigns = false;
  full = false;
  memoryFull = false;
  logFull = false;
  candidate: MemberId | null = null;
  leader: MemberId | null = memberIdOf(1);
  linkTakesMore = true;
  stateVersion = 1;
  understood = 1;
  congested = false;
  readonly peer = { isCongested: () => this.congested };
  /** The weights of commands, by their key. Other commands have none. */
  readonly weights = new Map<string | null, number>();
  readonly sent: SentBatch[] = [];
  readonly ended: {
    readonly outcome: WriteEnd;
    readonly commands: number;
    readonly seconds: number;
  }[] = [];

  constructor(
    { timeoutMs = 5_000, ...limits }: Partial<WriteLimits & BatchLimits & { timeoutMs: number }> = {},
    firstId = 1,
  ) {
    const context = fake<Context>(() => ({
      schedule: () => {},
      clock: { nowMs: () => this.nowMs, wallMs: () => this.wallMs },
      waitMs: () => timeoutMs,
      logClock: {
        readingsToLog: (_ballot, _state, nowMs, exact) =>
          exact || nowMs - this.#loggedAtMs >= 1_000
            ? [{ timeMs: (this.#loggedAtMs = nowMs), ballot: TIME_BALLOT }]
            : [],
      },
      plan: LARGE_MEMORY,
      machine: STORE,
      commands: COMMAND_RULES,
      others: [],
      mayPropose: this.leads,
      linkedLeader: this.leader,
      linkedCandidate: this.candidate,
      state: {
        version: this.stateVersion,
        mayLinger: () => false,
        weigh: (command) => (this.weights.size === 0 ? 0 : (this.weights.get(keyOf(command)) ?? 0)),
      },
      core: {
        ballot: ZERO_BALLOT,
        roomBytes: this.roomBytes,
        isCampaigning: this.campaigns,
        waitsForCatchUp: this.logFull,
        step: (input) =>
          input.type === "propose" &&
          this.sent.push({ id: input.proposalId, to: null, commands: input.commands, grows: input.grows === true }),
      },
      peers: {
        versionOf: () => this.understood,
        send: (to, sent) =>
          this.linkTakesMore &&
          sent.type === "forward" &&
          this.sent.push({ id: sent.id, to, commands: sent.commands }) > 0,
      },
      parts: {
        nonceSeed: firstId,
        storage: { stats: () => fake(() => ({ bytesSinceSnapshot: 0, waitingBytes: 0 })) },
        observer: {
          proposalsEnded: (outcome, commands) => this.ended.push({ outcome, commands, seconds: 0 }),
          committed: (seconds) => Object.assign(this.ended.at(-1) ?? {}, { seconds }),
        },
      },
    }));
    const space = fake<SpaceGuard>(() => ({ refusesGrowth: this.full }));
    this.admission = new WriteAdmission(
      context,
      fake(() => ({ needsRoom: false })),
      fake(() => ({ full: this.memoryFull, exhausted: this.memoryFull })),
      limits,
    );
    this.router = new WriteRouter(context, this.admission, space, limits);
  }

  /** Submits a write. Returns its answers, including later ones. */
  submit(command: Uint8Array, fromPeer = false): (Result | ErrorCode)[] {
    const answers: (Result | ErrorCode)[] = [];
    this.admission.enqueue(
      command,
      (outcome) => void answers.push(plain(outcome as Result | SynodError)),
      fromPeer ? this.peer : null,
    );
    return answers;
  }

  /** `results` are those of the commands after the timestamp. */
  applied(id: number, results: readonly Result[]): void {
    this.router.applied(id, [{ type: "timestamped" }, ...results]);
  }

  /** Answers the first writes of a forwarded batch. */
  forwarded(from: MemberId, id: number, outcomes: readonly (Result | SynodError)[]): void {
    this.router.forwarded(
      from,
      id,
      outcomes.map((outcome, index) => ({ index, outcome })),
    );
  }

  /** The id of the latest batch. */
  get lastId(): number {
    return (this.sent.at(-1) as SentBatch).id;
  }

  /** The keys that each sent batch writes. */
  get sentKeys(): string[][] {
    return this.sent.map(({ commands }) => writesIn(commands).map((command) => keyOf(command) as string));
  }
}

/** The commands without the timestamp and log time, which the router adds itself. */
export function writesIn(commands: readonly Uint8Array[]): Uint8Array[] {
  return commands.filter((command) => keyOf(command) !== null);
}

/** The key that a command writes; null if it writes none. */
export function keyOf(command: Uint8Array): string | null {
  const decoded = decodeCommand(withoutEtcdPrincipal(command));
  return decoded.type === "put" || decoded.type === "delete" ? keyToText(decoded.key) : null;
}
