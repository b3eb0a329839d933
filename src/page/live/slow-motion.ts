import type { PaxosEvent } from "../../paxos/interface.ts";
import { memberNumber } from "../../simulation/scenario/names.ts";
import { type Envelope, isHeartbeat } from "../../simulation/scenario/network.ts";
import type { EndlessCluster } from "../runner/endless-cluster.ts";
import type { Flight } from "../pictures/scene.ts";
import { withEvents } from "./elections.ts";
import type { LiveEvent, LiveNode } from "./live-state.ts";
import { needsProof, NO_STORY, observe, type Story } from "./story.ts";

/** The most simulation steps without a message in flight that `advance` skips before it draws. */
const MAX_IDLE_STEPS = 100;

/** Steps the simulated cluster slowly enough to watch, and reports its nodes and events as a real cluster does. */
export class SlowMotion {
  events: readonly LiveEvent[] = [];
  story: Story;
  readonly cluster: EndlessCluster;

  constructor(Cluster: typeof EndlessCluster, seed: number) {
    this.cluster = new Cluster(seed, (member, event) => {
      this.events = withEvents(this.events, liveEvent(member, event));
    });
    this.story = observe(NO_STORY, this.nodes);
  }

  get nodes(): LiveNode[] {
    return this.cluster.members.map((member) => {
      const name = `n${member.number}`;
      if (!member.running) return { name, state: "killed", role: "-", round: 0, actions: ["start"] };
      const { role, ballot } = member.status();
      return { name, state: "running", role, round: ballot.round, actions: ["kill"] };
    });
  }

  get flights(): Flight[] {
    const { network, members } = this.cluster;
    return network.inFlight.filter(({ to }) => members[to - 1]?.running).flatMap(flightOf);
  }

  /** Runs until there is a new picture. */
  advance(): void {
    const { cluster } = this;
    for (let steps = 0; steps < MAX_IDLE_STEPS; steps++) {
      const before = cluster.confirmed;
      cluster.step();
      this.story = observe(this.story, this.nodes);
      if (cluster.confirmed > before && needsProof(this.story)) {
        const isComplete = cluster.hasAllWrites(Number(this.story.latest?.name.slice(1)));
        const proof = { gapMs: cluster.gapMs, isSimulated: true, checked: cluster.confirmed, isComplete };
        this.story = { ...this.story, proof };
      }
      if (this.flights.length > 0) return;
    }
  }

  act(name: string, action: string): void {
    this.cluster[action === "kill" ? "kill" : "start"](Number(name.slice(1)));
    this.story = observe(this.story, this.nodes);
  }
}

function flightOf({ id, from, to, payload }: Envelope): Flight[] {
  if (isHeartbeat(payload) || (payload.type === "accept" && payload.values.length === 0)) return [];
  const isData = ["accept", "chosenEntries", "snapshot"].includes(payload.type);
  const isVote = ["preVote", "prepare"].includes(payload.type);
  return [{ key: id, from, to, kind: isData ? "write" : isVote ? "vote" : "answer" }];
}

function liveEvent(member: number, event: PaxosEvent): LiveEvent[] {
  if (!("ballot" in event)) return [];
  const ballot = { ...event.ballot, memberName: `n${memberNumber(event.ballot.memberId)}` };
  const promisedBy = event.type === "promiseReceived" ? `n${memberNumber(event.from)}` : null;
  return [{ node: `n${member}`, type: event.type, ballot, promisedBy }];
}
