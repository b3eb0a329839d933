import { readFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { patched } from "../../../tools/plants/patched.ts";
import { HARMLESS, PLANTS } from "../../../tools/plants/plants.ts";
import { readFindings } from "../../../tools/plants/search.ts";
import { traceList } from "../../../tools/plants/trace-list.ts";
import { TRACES } from "../../../tools/plants/traces.ts";
import { typeErrors } from "../../../tools/plants/type-check.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** The formatter wraps the lines of the page. */
const oneLine = (text: string): string => text.replace(/\s+/g, " ").trim();

describe("the patches of a planted bug", () => {
  it.each([...PLANTS, ...HARMLESS])("$name: each fits exactly one place", ({ patches }) => {
    for (const file of new Set(patches.map((patch) => patch.file))) {
      const source = readFileSync(join(ROOT, "src", file), "utf8");
      const here = patches.filter((patch) => patch.file === file);
      expect(patched(source, here)).not.toBe(source);
    }
  });

  it("leave code that compiles", () => {
    expect(typeErrors([...PLANTS, ...HARMLESS])).toEqual([]);
  });

  it("match code whatever its line breaks, comments, trailing commas and messages", () => {
    const source = 'f(\n  a, // first\n  "some text",\n);\ng("code");\n';
    const patch = { file: "a.ts", replace: 'f(a, "other words");', by: "h();" };
    expect(patched(source, [patch])).toBe('h();\ng("code");\n');
    expect(() => patched(source, [{ ...patch, replace: 'g("other")' }])).toThrow("fits 0");
  });

  it("are rejected if one fits no place or several, and the error shows the most similar code", () => {
    const patch = { file: "a.ts", replace: "x + y", by: "z" };
    expect(patched("a(x + y);", [patch])).toBe("a(z);");
    expect(() => patched("x + y + x + y", [patch])).toThrow("src/a.ts: a patch must fit exactly one place, and fits 2");
    expect(() => patched("a(x + 1);", [patch])).toThrow("The most similar code is:\nx + 1");
  });
});

describe("findings.json", () => {
  it("says what finds each bug; mostly the simulator does", () => {
    const findings = readFindings();
    expect(PLANTS.map(({ name }) => name).filter((name) => findings[name] === undefined)).toEqual([]);
    expect(PLANTS.filter(({ name }) => typeof findings[name]?.seed === "number").length).toBeGreaterThanOrEqual(15);
  });
});

describe("docs/contributing/plants.md", () => {
  it("lists every planted bug under the trace that it belongs to, with what finds it", () => {
    const names = PLANTS.map(({ name }) => name);
    expect(TRACES.flatMap(({ plants }) => plants).filter((name) => !names.includes(name))).toEqual([]);
    const inTrace = ({ name, rule }: (typeof PLANTS)[number]): boolean =>
      TRACES.some((trace) => trace.rule === rule && trace.plants.includes(name));
    expect(PLANTS.filter((plant) => !inTrace(plant)).map(({ name }) => name)).toEqual([]);
    const page = readFileSync(join(ROOT, "docs/contributing/plants.md"), "utf8");
    expect(oneLine(page)).toContain(oneLine(traceList(readFindings())));
  });
});

it("the test that is to find a bug exists", () => {
  expect(PLANTS.filter(({ test }) => test !== undefined && !existsSync(join(ROOT, "test", test)))).toEqual([]);
});
