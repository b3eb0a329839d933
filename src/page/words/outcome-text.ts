import type { Frame, Recording } from "../engine/recording.ts";
import { chosenTexts, isPerson } from "./value-text.ts";

/** Says how a game ended: with harm, a broken guarantee, or an error. Null while the player can go on. */
export function outcomeText({ frames, failure, violation, harm }: Recording, isRuleOff: boolean): string | null {
  if (isRuleOff && harm !== null)
    return `${harm} ${causeOf(frames.at(-1)?.chosen ?? [])}. Now switch the rule on, and compare.`;
  if (violation === null) return failure && `The script has an error in ${failure.message}.`;
  if (isRuleOff) return failure && "A member noticed the damage and stopped. Undo, and try another move.";
  return `You have found a bug in synod: ${violation}. Please send us the script.`;
}

/** The two values are not always two names. A new leader's own entry may take the slot of the first name. */
function causeOf(chosen: Frame["chosen"]): string {
  const slots = chosen.map(chosenTexts);
  const values = slots.find((texts) => texts.length > 1);
  if (values === undefined) return "The read missed a chosen value";
  const names = values.filter(isPerson);
  const both =
    names.length === 1 ? `${names[0]} and a leader's empty entry, which sells nothing` : values.join(" and ");
  return `Slot ${slots.indexOf(values) + 1} chose both ${both}`;
}
