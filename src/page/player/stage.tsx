import { useState } from "preact/hooks";
import type { Frame, Recording } from "../runner/recording.ts";
import { Lanes } from "../pictures/diagram.tsx";
import { laneRows, letterOf, seatOf } from "../pictures/frame-scene.ts";
import { FEW_ROWS, lanesAt, MAX_ROWS } from "../pictures/lanes.ts";
import { Cuts, Delivery, Trail, Waiting } from "../pictures/mail.tsx";
import { Ring } from "../pictures/ring.tsx";
import { Slots } from "../pictures/slots.tsx";
import { Letters } from "../pictures/targets.tsx";
import { type View, ViewSwitch } from "../pictures/view-switch.tsx";
import type { Labels } from "../words/labels.ts";
import type { Pieces } from "./moves.tsx";

const NARROW = "(max-width: 47.99rem)";
const MAX_PEOPLE = 4;
const MAX_ENVELOPES = 30;

interface Props {
  recording: Recording;
  at: number;
  /** The latest visible step. */
  happened: Frame | undefined;
  labels: Labels;
  /**
   * In a game, the members and messages that the player can select. They replace the drawing of the current message.
   */
  pieces?: Pieces;
}

/** The picture of one frame, and the log below it. */
export function Stage({ recording, at, happened, labels, pieces }: Props) {
  const [view, setView] = useState<View>("Ring");
  const rows = matchMedia(NARROW).matches ? FEW_ROWS : MAX_ROWS;
  const frame = recording.frames[at];
  if (frame === undefined) return null;
  const seats = frame.members.map((member) => seatOf(member, labels));
  const members = seats.length;
  const message = pieces === undefined ? (happened?.message ?? null) : null;
  const waiting = frame.underWay.map(({ envelope }) => envelope).filter((each) => labels.message(each) !== "");
  const textOf = (step: Frame): string => (step.message === null ? step.why : labels.detail(step.message));
  return (
    <div class="stage">
      <figure class="picture">
        {view === "Lanes" ? (
          <Lanes seats={seats} rows={laneRows(lanesAt(recording, at, rows), textOf)} />
        ) : (
          <Ring seats={seats} watched={happened?.message?.to ?? 0} targets={pieces?.owls}>
            <Cuts cuts={frame.cuts} members={members} />
            {message === null &&
              happened?.traffic.map(({ envelope, fate }) => (
                <Trail key={envelope.id} letter={letterOf(envelope)} isLost={fate !== "delivered"} members={members} />
              ))}
            {pieces === undefined ? (
              <Waiting letters={waiting.slice(-MAX_ENVELOPES).map(letterOf)} members={members} />
            ) : (
              <Letters letters={pieces.letters} members={members} />
            )}
            {message !== null && labels.message(message) !== "" && (
              <Delivery
                key={message.id}
                letter={letterOf(message)}
                label={labels.message(message)}
                isLost={happened?.fate !== "delivered"}
                members={members}
              />
            )}
          </Ring>
        )}
        <figcaption>
          <div class="people">
            {frame.people.slice(-MAX_PEOPLE).map(({ name, member, status }, index) => (
              <span key={index} class={status === "has the seat" ? "person seated" : "person"}>
                <b>{name}</b> at {member}: {status}
              </span>
            ))}
          </div>
          <ViewSwitch view={view} choose={setView} />
        </figcaption>
      </figure>
      <Slots frame={frame} labels={labels} />
    </div>
  );
}
