// Turns the frames of a recording into what the pictures draw.
import { ballotName } from "../../simulation/scenario/names.ts";
import type { Envelope } from "../../simulation/scenario/network.ts";
import type { MemberView } from "../runner/member-view.ts";
import type { Frame } from "../runner/recording.ts";
import type { Labels } from "../words/labels.ts";
import { ballotColor, colorOf } from "./colors.ts";
import type { Row } from "./lanes.ts";
import type { LaneRow, Letter, Note, Seat } from "./scene.ts";

const MAX_VALUES = 2;

export function seatOf(member: MemberView, labels: Labels): Seat {
  const role = labels.role(member);
  const notes: Note[] = [
    { text: role, look: "role" },
    { text: labels.promise(member), look: "plain" },
    ...valuesOf(member, labels),
  ];
  return {
    name: String(member.number),
    state: stateOf(member),
    isLeader: member.role === "leader" && role !== "",
    wantsToLead: member.role === "candidate",
    notes: notes.filter(({ text }) => text !== ""),
  };
}

function stateOf({ role }: MemberView): Seat["state"] {
  if (role === "down") return "dead";
  if (role === "absent") return "absent";
  return role === "removed" || role === "fenced" ? "asleep" : "awake";
}

function valuesOf({ cells, chosenThrough }: MemberView, labels: Labels): Note[] {
  const notes = [...cells].map(([slot, { value, durable }]): Note => {
    const isChosen = labels.log !== null && slot <= chosenThrough;
    return { text: labels.request(value), look: durable ? (isChosen ? "value chosen" : "value") : "value unsynced" };
  });
  return notes.filter(({ text }) => text !== "").slice(-MAX_VALUES);
}

/** Converts a message for drawing. It gets the color of its ballot's owner, or of its sender if it has no ballot. */
export function letterOf({ id, from, to, payload }: Envelope): Letter {
  return { key: id, from, to, color: "ballot" in payload ? ballotColor(ballotName(payload.ballot)) : colorOf(from) };
}

export function laneRows(rows: readonly Row[], textOf: (frame: Frame) => string): LaneRow[] {
  return rows.map(({ frame, sentInRow }) => ({
    text: textOf(frame),
    arrows:
      frame.message === null
        ? []
        : [{ ...letterOf(frame.message), sentIn: sentInRow, isLost: frame.fate !== "delivered" }],
    down: frame.members.filter(({ role }) => role === "down" || role === "absent").map(({ number }) => number),
  }));
}
