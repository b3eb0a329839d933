import { expect, it } from "vitest";
import { textsIn } from "./texts.ts";

it("finds the texts of a source file, with placeholders and the call or property that they belong to", () => {
  const source = [
    'import { a } from "./a.ts";',
    'throw new SynodError("SYNOD_ERR_BUSY", `There are ${queue.length} calls` + " in progress.");',
    "const quote = /[\"'`]/;",
    'const found = { help: "Bytes of the log.", name: `${nested(`inner ${x} text`)} one two` };',
    'report(only("word"));',
  ].join("\n");
  expect(textsIn(source)).toMatchObject([
    { line: 2, text: "There are {length} calls in progress.", use: "SynodError", before: "SYNOD_ERR_BUSY" },
    { line: 4, text: "Bytes of the log.", use: "help" },
    { line: 4, text: "{nested(`inner ${x} text`)} one two", use: "name" },
  ]);
});
