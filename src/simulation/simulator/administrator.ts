import { SynodError } from "../../base/errors/synod-error.ts";
import type { Configuration } from "../../paxos/configuration.ts";
import type { MemberId } from "../../paxos/ids.ts";
import { changeConfiguration, type ConfigurationChange } from "../../paxos/configuration-change.ts";
import { memberInfo, memberNumber } from "../scenario/names.ts";
import type { SeededRandom } from "../scenario/seeded-random.ts";
import type { Computer } from "./computer.ts";
import type { SafetyChecker } from "./safety-checker.ts";
import type { World } from "./world.ts";
import type { MemberAnswer } from "../../engine/member/peers/member-request-codec.ts";
import { bootstrappedAt } from "../../engine/storage/directory/origin.ts";

export interface AdministratorParts {
  readonly world: World;
  readonly computers: readonly Computer[];
  readonly checker: SafetyChecker;
  readonly cluster: string;
  /** Random numbers for the second change of `changeTwice`. They are separate, to preserve a seed's other draws. */
  readonly laterRandom: SeededRandom;
  readonly log: (line: string) => void;
}

/** After one of these errors, or no response, the outcome is unknown. The same request then goes to another member. */
const OUTCOME_UNKNOWN: ReadonlySet<string> = new Set([
  "SYNOD_ERR_NO_LEADER",
  "SYNOD_ERR_CHANGE_UNKNOWN",
  "SYNOD_ERR_STOPPING",
  "SYNOD_ERR_FENCED",
  "SYNOD_ERR_FORKED",
  "SYNOD_ERR_LEFT",
  "SYNOD_ERR_BUSY",
]);
/** Transient errors: the learner has to catch up first, or another change has to finish. */
const RETRY_LATER: ReadonlySet<string> = new Set([
  "SYNOD_ERR_LEARNER_LAGS",
  "SYNOD_ERR_CHANGE_PENDING",
  "SYNOD_ERR_NO_LIVE_QUORUM",
]);
const RETRY_MS = 200;
const TIMEOUT_MS = 12_000;
/** With fewer voters than this, a removal is rare. */
const SMALL_CLUSTER = 3;

/**
 * Changes the membership as operators would, mostly one change after another. A new computer joins as a learner with
 * its bootstrap record. Learners are promoted, sometimes in place of a voter. A removed member's disk is wiped as soon
 * as the change is reported as done.
 *
 * Each computer number stands for one member id. So a computer that lost its disk does not return; a spare computer
 * takes its place.
 */
export class Administrator {
  readonly #parts: AdministratorParts;
  readonly #random: SeededRandom;
  readonly #open = new Set<ConfigurationChange>();
  #stopped = false;

  constructor(parts: AdministratorParts) {
    this.#parts = parts;
    this.#random = parts.world.random.fork();
  }

  get busy(): boolean {
    return this.#open.size > 0;
  }

  /** Starts no more changes. */
  stop(): void {
    this.#stopped = true;
  }

  /** Starts a change, unless one is in progress. */
  change(): void {
    if (this.busy || this.#stopped) return;
    const change = this.#random.pickIfAny(this.#possible(this.#random));
    if (change !== undefined) this.#ask(change);
  }

  /**
   * Starts a change unless one is in progress, and a second one at the same time. The second must be refused or wait
   * for the first (rule 16, configuration in the log).
   */
  changeTwice(): void {
    this.change();
    const { laterRandom, checker } = this.#parts;
    const [first, ...more] = this.#open;
    if (first === undefined || more.length > 0 || this.#stopped) return;
    const second = laterRandom.pickIfAny(
      this.#possible(laterRandom).filter((change) => this.#bothLeaveQuorum(checker.configuration, first, change)),
    );
    if (second !== undefined) this.#ask(second);
  }

  #bothLeaveQuorum(configuration: Configuration, first: ConfigurationChange, second: ConfigurationChange): boolean {
    return [[first, second] as const, [second, first] as const].every(([one, other]) => {
      const changed = changeConfiguration(configuration, one);
      return !("configuration" in changed) || this.#leavesQuorum(changed.configuration, other);
    });
  }

  /**
   * Replaces a voter that is gone for good, as `synod member replace` does: adds a learner with its name and address,
   * which then takes its place.
   */
  replace(): void {
    if (this.busy || this.#stopped) return;
    const { computers, checker } = this.#parts;
    const gone = checker.configuration.voters.find(({ id }) => this.#computerOf(id).retired);
    const spare = computers.find((computer) => !computer.joined && !computer.retired);
    if (gone === undefined || spare === undefined) return;
    const { id: memberId } = memberInfo(spare.number);
    this.#parts.log(`${spare.number} will replace ${memberNumber(gone.id)}`);
    this.#ask({ type: "addLearner", member: { ...gone, id: memberId } }, (outcome) => {
      if (!(outcome instanceof SynodError)) this.#promoteReplacement({ type: "promote", memberId, replaces: gone.id });
    });
  }

  /** Promotes the learner as soon as possible. */
  #promoteReplacement(change: ConfigurationChange): void {
    this.#parts.world.after(RETRY_MS, () => {
      if (this.#stopped || !this.#leavesQuorum(this.#parts.checker.configuration, change)) return;
      if (this.busy) return this.#promoteReplacement(change);
      this.#ask(change, (outcome) => {
        if (outcome instanceof SynodError && RETRY_LATER.has(outcome.code)) this.#promoteReplacement(change);
      });
    });
  }

  #possible(random: SeededRandom): ConfigurationChange[] {
    const { computers, checker } = this.#parts;
    const { configuration } = checker;
    const spares = computers.filter((computer) => !computer.joined && !computer.retired);
    const adds = spares
      .slice(0, 1)
      .map((computer): ConfigurationChange => ({ type: "addLearner", member: memberInfo(computer.number) }));
    const learners = configuration.learners.map(({ id }) => id);
    const voters = configuration.voters.map(({ id }) => id);
    const promotions = learners.map((memberId): ConfigurationChange => ({
      type: "promote",
      memberId,
      replaces: random.chance(0.5) ? random.pick(voters) : null,
    }));
    const removals = [...learners, ...voters].map((memberId): ConfigurationChange => ({ type: "remove", memberId }));
    // Rarely remove a member from a small cluster. Otherwise most clusters would shrink to one or two members.
    const leaving = voters.length >= SMALL_CLUSTER || random.chance(0.2) ? [random.pick(removals)] : [];
    return [...adds, ...promotions, ...promotions, ...leaving].filter((change) =>
      this.#leavesQuorum(configuration, change),
    );
  }

  /** Whether a majority of the voters would have intact disks after `change`. A corrupt disk never counts again. */
  #leavesQuorum({ voters }: Configuration, change: ConfigurationChange): boolean {
    const leaving = change.type === "remove" ? change.memberId : change.type === "promote" ? change.replaces : null;
    const coming = change.type === "promote" ? [change.memberId] : [];
    const next = [...voters.map(({ id }) => id).filter((voter) => voter !== leaving), ...coming];
    const working = next.filter((voter) => !this.#computerOf(voter).isCorrupt).length;
    return working > next.length / 2;
  }

  #computerOf(memberId: MemberId): Computer {
    return this.#parts.computers[memberNumber(memberId) - 1] as Computer;
  }

  #ask(change: ConfigurationChange, ended: (outcome: MemberAnswer) => void = () => {}): void {
    this.#open.add(change);
    this.#request(change, (outcome) => {
      this.#open.delete(change);
      this.#end(change, outcome);
      ended(outcome);
    });
  }

  #request(change: ConfigurationChange, ended: (outcome: MemberAnswer) => void): void {
    const computer = this.#random.pickIfAny(
      this.#parts.computers.filter((each) => each.joined && each.member !== null),
    );
    const again = (): void => this.#parts.world.after(RETRY_MS, () => this.#request(change, ended));
    if (computer === undefined || computer.member === null) return again();
    this.#parts.log(`operator asks ${computer.number}: ${describe(change)}`);
    const { member } = computer;
    const done = (outcome: MemberAnswer | null): void => {
      if (outcome === null || (outcome instanceof SynodError && OUTCOME_UNKNOWN.has(outcome.code))) return again();
      ended(outcome);
    };
    computer.request<MemberAnswer | null>(TIMEOUT_MS, null, done, (answer) =>
      member.requestMembers({ type: "change", change, plannedFrom: null, force: false }, answer),
    );
  }

  #end(change: ConfigurationChange, outcome: MemberAnswer): void {
    if (outcome instanceof SynodError) return this.#refused(change, outcome);
    this.#parts.log(`done at slot ${outcome.configurationSlot}: ${describe(change)}`);
    this.#parts.checker.changed(change, outcome.configurationSlot);
    const { configuration, configurationSlot } = outcome;
    if (change.type === "addLearner")
      this.#computerOf(change.member.id).join({
        cluster: this.#parts.cluster,
        origin: bootstrappedAt(0),
        configuration,
        configurationSlot,
      });
    const left = change.type === "remove" ? change.memberId : change.type === "promote" ? change.replaces : null;
    if (left === null) return;
    if (this.#computerOf(left).retired) this.#parts.checker.countEffect("replaced");
    this.#computerOf(left).retire();
  }

  #refused(change: ConfigurationChange, { code }: SynodError): void {
    this.#parts.checker.countEffect(`refused:${code}`);
    this.#parts.log(`refused with ${code}: ${describe(change)}`);
  }
}

function describe(change: ConfigurationChange): string {
  switch (change.type) {
    case "addLearner":
      return `add learner ${change.member.name}`;
    case "promote":
      return `promote ${memberNumber(change.memberId)}${change.replaces === null ? "" : ` to replace ${memberNumber(change.replaces)}`}`;
    case "remove":
      return `remove ${memberNumber(change.memberId)}`;
  }
}
