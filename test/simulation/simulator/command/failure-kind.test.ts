import { expect, it } from "vitest";
import { valueDigest } from "../../../../src/simulation/scenario/names.ts";
import { failureKind } from "../../../../src/simulation/simulator/command/failure-kind.ts";
import { commands } from "../../../paxos/lone-core.ts";
import { put } from "../../../store/helpers.ts";

const violation = (message: string): string => failureKind({ name: "Violation", message });

it("is the same for failures that differ only in numbers and values", () => {
  const [first, second] = ["one", "another"].map((value) =>
    valueDigest(commands(new TextDecoder().decode(put("k0", value)))),
  );
  expect(violation(`slot 12 was decided twice: ${first} and no-op`)).toBe(
    violation(`slot 7 was decided twice: barrier(3.1) and ${second}`),
  );
  expect(violation("member 3 sent a promise for 4.1 before that ballot was durable")).toBe(
    violation("member 1 sent a promise for 12.2 before that ballot was durable"),
  );
  const seen = (key: string): string =>
    violation(
      `the answers to clients are not linearizable: after 7 operations, with the key ${key}, no order explains it\nmore of it`,
    );
  expect(seen("absent")).toBe(seen("at revision 31"));
});

it("differs for different failures, even of the same checker", () => {
  expect(violation("slot 12 was decided twice: no-op and no-op")).not.toBe(
    violation("member 3 lost slot 12, which was durable"),
  );
  expect(failureKind({ name: "Error", message: "x" })).not.toBe(failureKind({ name: "TypeError", message: "x" }));
});

it("shows unreadable values as a digest with their beginning", () => {
  expect(valueDigest(commands("a"))).toBe("a");
  const digest = valueDigest(commands(`\u0000\u0001"k0"\u0002${"v".repeat(300)}`));
  expect(digest).toMatch(/^batch [0-9a-f]{8} of \d+ bytes \("·k0·v+"\)$/);
  expect(digest.length).toBeLessThan(120);
  expect(valueDigest(commands("x".repeat(300)))).not.toBe(valueDigest(commands(`${"x".repeat(299)}y`)));
});
