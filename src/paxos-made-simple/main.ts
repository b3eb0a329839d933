import { styleText } from "node:util";
import { rowOf } from "./agents.ts";
import { story } from "./story.ts";

console.log("Anna and Ben want the last seat. Three acceptors choose who gets it.");
for (const step of story()) {
  if (step.input.type === "round") console.log();
  console.log(`${step.comment}\n    ${styleText("cyan", rowOf(step))}`);
}
console.log("\nThe code is in src/paxos-made-simple/paxos.ts.\nThe sentences above hold only while it is unchanged.");
console.log("Delete one of its rules, and `npm run check paxos` shows what goes wrong.");
