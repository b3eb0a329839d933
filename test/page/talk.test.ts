import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { scriptsIn } from "./scripts.ts";

const text = readFileSync(join(import.meta.dirname, "../../docs/talk/talk.md"), "utf8");

describe("the talk", () => {
  it("plays the lessons in their order, and skips none that explains a term of the pictures", () => {
    const lessons = scriptsIn("docs/lessons").map(([name]) => name);
    const missions = new Map(scriptsIn("docs/missions"));
    const named = [...text.matchAll(/<synod-lesson name="([^"]*)">/g)].map(([, name = ""]) => name);
    const played = named.filter((name) => !missions.has(name));
    expect(played).toEqual(lessons.filter((name) => played.includes(name)));
    expect(played.slice(0, 8)).toEqual(lessons.slice(0, 8));
  });
});
