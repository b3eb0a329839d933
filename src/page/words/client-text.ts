import { describeChange, describeProposal } from "../../simulation/scenario/describe.ts";
import type { Note } from "../../simulation/scenario/notes.ts";
import type { Person } from "../runner/box-office.ts";

const HEARS: Readonly<Record<Person["status"], string>> = {
  waits: "waits",
  "has the seat": "gets the seat",
  "sold out": "hears that the seat is sold",
  "no answer": "gets no answer",
  "turned away": "is turned away, and should ask a leader",
};

/** Describes the response to a client or an operator. Returns null for other notes. */
export function clientText(note: Note, people: readonly Person[]): string | null {
  switch (note.type) {
    case "proposalEnded": {
      const { member, texts, outcome } = note.proposal;
      const written = texts.join(" and ");
      const person = people.find(({ name }) => name === written);
      if (person !== undefined) return `${written} ${HEARS[person.status]}.`;
      if (outcome === "acknowledged") return `The client hears that ${written} is done.`;
      if (outcome === "crashed" || outcome === "unknown") return `Write ${written} gets no response.`;
      if (outcome === "notLeader") return `Member ${member} refuses the write: it is not the leader.`;
      return `Member ${member} ${describeProposal(note.proposal)}.`;
    }
    case "readEnded": {
      const { member, outcome, answer } = note.read;
      if (outcome === "answered" && people.length > 0)
        return `Member ${member} answers that ${answer.length === 0 ? "the seat is free" : `${answer[0]} has the seat`}.`;
      return outcome === "answered"
        ? `The client reads: ${answer.join(", ") || "nothing"}.`
        : `Member ${member} cannot answer the read. The client must ask another member.`;
    }
    case "changeEnded":
      return `Member ${note.change.member} ${describeChange(note.change)}.`;
    default:
      return null;
  }
}
