import type { MemberView } from "../runner/member-view.ts";
import type { Frame } from "../runner/recording.ts";
import type { Labels } from "../words/labels.ts";
import { chosenTexts } from "../words/value-text.ts";
import { ballotColor } from "./colors.ts";

/** How many log slots the table shows. More do not fit on a phone. */
const COLUMNS = 4;

/** Each member's newest slots, below a row with the chosen values. */
export function Slots({ frame, labels }: { frame: Frame; labels: Labels }) {
  if (labels.log === null) return null;
  const newest = Math.max(frame.chosen.length, ...frame.members.flatMap(({ cells }) => [...cells.keys()]), 1);
  const broken = frame.chosen.findIndex((_, index) => chosenIn(frame, index + 1).isBroken) + 1;
  const first = Math.min(Math.max(1, newest - COLUMNS + 1), broken || Infinity);
  const slots = Array.from({ length: COLUMNS }, (_, index) => first + index);
  return (
    <table class="slots">
      <caption>{labels.log.caption}</caption>
      <thead>
        <tr>
          <th scope="row">{labels.log.slot}</th>
          {slots.map((slot) => (
            <th key={slot} scope="col" class={slot === broken ? "wide" : ""}>
              {slot}
            </th>
          ))}
        </tr>
        <tr class="chosen">
          <th scope="row">{labels.log.chosen}</th>
          {slots.map((slot) => {
            const { text, isBroken } = chosenIn(frame, slot);
            return (
              <td key={slot} class={isBroken ? "broken" : ""}>
                {text}
              </td>
            );
          })}
        </tr>
      </thead>
      <tbody>
        {frame.members.map((member) => (
          <tr key={member.number} class={member.role}>
            <th scope="row">member {member.number}</th>
            {slots.map((slot) => (
              <SlotCell key={slot} member={member} slot={slot} labels={labels} />
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function chosenIn({ chosen, overlooked }: Frame, slot: number): { text: string; isBroken: boolean } {
  const values = chosenTexts(chosen[slot - 1] ?? ["–"]);
  if (values.length === 1 && values[0] === overlooked) return { text: `${overlooked}, read as free`, isBroken: true };
  return { text: values.join(" and "), isBroken: values.length > 1 };
}

function SlotCell({ member, slot, labels }: { labels: Labels; member: MemberView; slot: number }) {
  const cell = member.cells.get(slot);
  if (cell === undefined) return <td>{slot <= member.snapshotSlot ? "snapshot" : ""}</td>;
  return (
    <td class={cell.durable ? "cell" : "cell unsynced"}>
      {labels.value(cell.value)}
      {cell.ballot !== null && <small style={{ color: ballotColor(cell.ballot) }}> {labels.ballot(cell.ballot)}</small>}
      {!cell.durable && <span class="hidden"> not on disk yet</span>}
      {slot <= member.chosenThrough && (
        <span role="img" aria-label="known to be chosen">
          {" "}
          ✓
        </span>
      )}
    </td>
  );
}
