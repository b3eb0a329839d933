import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, it } from "vitest";
import { playScenario } from "../../../src/simulation/scenario/player.ts";
import { parseScript } from "../../../src/simulation/scenario/script.ts";
import { ROOT } from "../../harness/paths.ts";

const DIRECTORY = join(ROOT, "docs/scenarios");
const UPDATE = process.env["SYNOD_UPDATE_TRACES"] === "1";
const files = readdirSync(DIRECTORY);
const scripts = files.filter((file) => file.endsWith(".txt")).sort();

describe("a scenario", () => {
  it.each(scripts)("%s gives the recorded trace", (file) => {
    const text = readFileSync(`${DIRECTORY}/${file}`, "utf8");
    const { trace, failure } = playScenario(text);
    expect(failure?.message ?? null, trace.slice(-40).join("\n")).toBeNull();
    const path = `${DIRECTORY}/${basename(file, ".txt")}.trace`;
    const played = `${trace.join("\n")}\n`;
    if (UPDATE) writeFileSync(path, played);
    expect(played).toBe(readFileSync(path, "utf8"));
  });

  it.each(scripts)("%s starts with an explanation", (file) => {
    const { about } = parseScript(readFileSync(`${DIRECTORY}/${file}`, "utf8"));
    expect(about.join(" ").length).toBeGreaterThan(60);
  });

  it("has a script for every trace", () => {
    const traces = files.filter((file) => file.endsWith(".trace")).map((file) => basename(file, ".trace"));
    expect(traces.sort()).toEqual(scripts.map((file) => basename(file, ".txt")));
  });
});
