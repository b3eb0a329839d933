import type { ScenarioCluster } from "../../simulation/scenario/cluster.ts";
import type { Note, ProposalView } from "../../simulation/scenario/notes.ts";
import { isPerson } from "../words/value-text.ts";

/** A customer in the page's running example, in which several people try to book the last seat. */
export interface Person {
  readonly name: string;
  readonly member: number;
  readonly status: "waits" | "has the seat" | "sold out" | "no answer" | "turned away";
}

/** Interprets a run as the sale of one last seat. Each member sells it to the first customer whose write it applies. */
export class BoxOffice {
  people: readonly Person[] = [];
  /** The first thing that went wrong for the customers. It stays null while all rules hold. */
  harm: string | null = null;
  /** The customer who has booked the seat, if a stale read has since reported it as free. */
  overlooked: string | null = null;
  #owner: string | null = null;
  /**
   * The ids of reads that began after a customer's booking of the last seat was confirmed. Such a read is stale if it
   * finds the seat free.
   */
  readonly #lateReads = new Set<number>();

  hear(note: Note, cluster: ScenarioCluster): void {
    const ownerAt = (member: number): string | undefined => cluster.member(member).replica.commands[0];
    if (note.type === "applied") this.#give(ownerAt(note.member));
    else if (note.type === "proposed" || note.type === "proposalEnded")
      for (const name of note.proposal.texts.filter(isPerson)) {
        const { member, outcome } = note.proposal;
        this.#update({ name, member, status: statusOf(outcome, () => ownerAt(member) === name) });
      }
    else if (note.type === "readBegan" && this.people.some(({ status }) => status === "has the seat"))
      this.#lateReads.add(note.read.id);
    else if (note.type === "readEnded") {
      const { id, member, outcome, answer } = note.read;
      if (this.#lateReads.has(id) && outcome === "answered" && answer.length === 0) {
        this.overlooked = this.#owner;
        this.harm ??= `${this.#owner} has the seat, but member ${member} says that it is free.`;
      }
    }
  }

  #give(name: string | undefined): void {
    if (name === undefined) return;
    this.#owner ??= name;
    if (name === this.#owner) return;
    const owners = [this.#owner, name].sort();
    this.harm ??= `Both ${owners.join(" and ")} got the last seat.`;
    for (const person of this.people)
      if (owners.includes(person.name)) this.#update({ ...person, status: "has the seat" });
  }

  #update(person: Person): void {
    const index = this.people.findIndex(({ name }) => name === person.name);
    this.people = index === -1 ? [...this.people, person] : this.people.with(index, person);
  }
}

function statusOf(outcome: ProposalView["outcome"], isFirst: () => boolean): Person["status"] {
  if (outcome === "open") return "waits";
  if (outcome === "acknowledged") return isFirst() ? "has the seat" : "sold out";
  return outcome === "crashed" || outcome === "unknown" ? "no answer" : "turned away";
}
