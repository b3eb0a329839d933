import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { MAIN } from "../harness/paths.ts";

/** Asks bash what can follow, as its Tab key does. The last word is the one that is being typed. */
const ASK = `
eval "$SCRIPT"
ask() { COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _synod; echo "\${COMPREPLY[*]}"; }
ask synod k
ask synod kv ""
ask synod --endpoint h:1 kv put key --l
ask synod backup save ""
`;

it("completes commands and options in bash, and leaves files to the shell", () => {
  const SCRIPT = execFileSync(process.execPath, [MAIN, "completion", "bash"], { encoding: "utf8" });
  const answers = execFileSync("bash", ["-c", ASK], { encoding: "utf8", env: { ...process.env, SCRIPT } });
  expect(answers.split("\n")).toEqual([
    "kv",
    "get put del list txn export import diff apply history revert",
    "--lock-key --lease",
    "",
    "",
  ]);
});
