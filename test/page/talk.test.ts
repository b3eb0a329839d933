import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { ROOT } from "../harness/paths.ts";
import { SLIDES } from "./slides.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

describe("the talk", () => {
  it("fills one hour without a gap", () => {
    expect([...SLIDES.map(({ from }) => from), "1:00"]).toEqual(["0:00", ...SLIDES.map(({ to }) => to)]);
    expect(SLIDES.filter(({ from = "", to = "" }) => from >= to)).toEqual([]);
  });

  it("starts each part when its README says", () => {
    const parts = SLIDES.flatMap(({ shown, from }) =>
      [...shown.matchAll(/data-part="(.*)"/g)].map(([, part]) => `${from} | ${part}`),
    );
    expect(read("docs/talk/README.md").match(/\d:\d\d \|( \w+)+/g)).toEqual(parts);
  });

  it("shows the commands of the demo and the tutorial", () => {
    const known = (read("tools/demo.ts") + read("docs/tutorials/kubernetes.md")).replaceAll("${kubectl}", "kubectl");
    const commands = SLIDES.flatMap(({ shown }) => shown.match(/(?<=^\$ ).*/gm) ?? []);
    expect(commands).toHaveLength(3);
    expect(commands.filter((command) => !known.includes(command))).toEqual([]);
  });

  it("strikes out a line that paxos.ts has", () => {
    const line = /deleted" text="(.*)"/.exec(read("docs/talk/pictures/algorithm.tsx"))?.[1];
    expect(read("src/paxos-made-simple/paxos.ts")).toContain(`\n    ${line}`);
  });
});
