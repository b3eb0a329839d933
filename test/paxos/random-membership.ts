import type { Configuration, MemberInfo } from "../../src/paxos/configuration.ts";
import { allMembers } from "../../src/paxos/configuration.ts";
import type { ConfigurationChange } from "../../src/paxos/configuration-change.ts";
import { isMajority } from "../../src/simulation/scenario/decisions.ts";
import type { ScenarioCluster } from "../../src/simulation/scenario/cluster.ts";
import { memberIdOf, memberInfo, memberNumber } from "../../src/simulation/scenario/names.ts";
import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";

export const MEMBERSHIP_ACTIONS = [
  "add",
  "join",
  "promote",
  "replace",
  "remove",
  "forceRemove",
  "retire",
  "loseDisk",
] as const;
export type MembershipAction = (typeof MEMBERSHIP_ACTIONS)[number];

/** The frequency of each action, on the same scale as the other actions of a random run. */
export const USUAL_CHANGES: Readonly<Record<MembershipAction, number>> = {
  add: 4,
  join: 12,
  promote: 6,
  replace: 5,
  remove: 4,
  forceRemove: 0.3,
  retire: 6,
  loseDisk: 1.5,
};

/** Plays the operators who change the members of a cluster, and the failures that make them do so. */
export class RandomMembership {
  readonly #cluster: ScenarioCluster;
  readonly #random: SeededRandom;

  constructor(cluster: ScenarioCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#random = random;
  }

  act(action: MembershipAction): void {
    const { voters, learners } = this.#newest;
    const voter = this.#random.pick(voters);
    const learner = this.#random.pickIfAny(learners.filter((member) => this.#member(member).bootstrapped));
    switch (action) {
      case "add":
        return this.#add();
      case "join":
        return this.#join();
      case "promote":
        return this.#promote(learner, null);
      case "replace":
        return this.#promote(
          learner,
          this.#random.pickIfAny(voters.filter((member) => !this.#member(member).exists)) ?? voter,
        );
      case "remove":
      case "forceRemove": {
        const leaver = this.#random.chance(0.2) ? this.#random.pick(allMembers(this.#newest)) : voter;
        return this.#ask({ type: "remove", memberId: leaver.id }, action === "forceRemove");
      }
      case "retire":
        return this.#retire();
      case "loseDisk":
        return this.#loseDisk();
    }
  }

  /** Starts every member of the latest configuration that has not joined yet. */
  joinAll(): void {
    for (const info of allMembers(this.#newest))
      if (!this.#member(info).bootstrapped) this.#cluster.join(memberNumber(info.id));
  }

  /** Whether a majority of disks is left in every configuration that may still be needed (rule 16a, change done). */
  get canServe(): boolean {
    return this.#needed().every((configuration) =>
      isMajority(configuration, (number) => this.#cluster.member(number).exists),
    );
  }

  get #newest(): Configuration {
    return (this.#cluster.checker.configurations.at(-1) as { configuration: Configuration }).configuration;
  }

  #member({ id: memberId }: MemberInfo): ReturnType<ScenarioCluster["member"]> {
    return this.#cluster.member(memberNumber(memberId));
  }

  /** The latest configuration whose change is done, every one after it, and those that are proposed. */
  #needed(): Configuration[] {
    const { checker } = this.#cluster;
    const decided = checker.configurations
      .filter(({ slot }) => slot >= checker.doneSlot)
      .map(({ configuration }) => configuration);
    return [...decided, ...checker.undecidedConfigurations()];
  }

  #add(): void {
    const spare = this.#random.pickIfAny(this.#cluster.members.filter(({ bootstrapped }) => !bootstrapped));
    if (spare !== undefined) this.#ask({ type: "addLearner", member: memberInfo(spare.number) });
  }

  #join(): void {
    const waiting = allMembers(this.#newest).filter((info) => !this.#member(info).bootstrapped);
    const joining = this.#random.pickIfAny(waiting);
    if (joining !== undefined) this.#cluster.join(memberNumber(joining.id));
  }

  #promote(learner: MemberInfo | undefined, replaced: MemberInfo | null): void {
    if (learner === undefined) return;
    this.#ask({ type: "promote", memberId: learner.id, replaces: replaced?.id ?? null });
  }

  /** Asks the leader in most cases. Now and then the plan is based on the view of another member. */
  #ask(change: ConfigurationChange, force = false): void {
    const { running } = this.#cluster;
    const leaders = running.filter(({ leads }) => leads);
    const asked =
      this.#random.chance(0.9) && leaders.length > 0 ? this.#random.pick(leaders) : this.#random.pickIfAny(running);
    if (asked === undefined) return;
    const plannedFrom = this.#random.chance(0.2) ? asked.status().configurationSlot : null;
    this.#cluster.change(asked.number, change, { force, plannedFrom });
  }

  /** Deletes removed members as soon as any member reports that the change is done. */
  #retire(): void {
    const { members } = this.#cluster;
    const needed = this.#needed();
    for (const member of members) {
      const belongs = needed.some((configuration) =>
        allMembers(configuration).some(({ id: memberId }) => memberId === memberIdOf(member.number)),
      );
      if (member.exists && !belongs) this.#cluster.loseDisk(member.number);
    }
  }

  /** Loses one more disk, if the cluster must survive that. */
  #loseDisk(): void {
    const { number } = this.#random.pick(this.#cluster.members.filter(({ exists }) => exists));
    const survives = this.#needed().every((configuration) =>
      isMajority(configuration, (each) => each !== number && this.#cluster.member(each).exists),
    );
    if (survives) this.#cluster.loseDisk(number);
  }
}
