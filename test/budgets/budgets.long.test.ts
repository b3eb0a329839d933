import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { table } from "../../bench/report/report.ts";
import { count, LOADS } from "./loads.ts";

vi.mock("../../src/client/connection.ts", async (original) => ({
  ...(await original<object>()),
  ClientConnection: (await import("./simulated-connection.ts")).SimulatedConnection,
}));

// The encoding of a random number has a random length.
vi.mock("../../src/api/random-ids.ts", () => {
  let id = 2n ** 62n;
  return { randomLeaseId: () => ++id, randomNonce: () => 2 ** 47 };
});

const PAGE = join(import.meta.dirname, "README.md");
const TABLE = /^\|.*(\n\|.*)*/m;
const COLUMNS = ["syncs", "messages", "sent", "written", "timers", "ms"] as const;
/** A budget that is used less than this would hide the next rise. */
const LEAST_USE = 0.95;

const toText = (value: number): string => value.toLocaleString("en", { maximumFractionDigits: value < 100 ? 2 : 0 });
const toNumber = (text = ""): number => Number(text.replaceAll(",", ""));
const nameOf = ([load, size]: readonly string[]): string => `${load} (${size} members)`;

function readBudgets(): string[][] {
  const lines = TABLE.exec(readFileSync(PAGE, "utf8"))?.[0].split("\n") ?? [];
  return lines.slice(2).map((line) => line.split(/ *\| */).slice(1, -1));
}

function faultsOf(row: readonly string[], budgets: readonly string[] = []): string[] {
  return COLUMNS.flatMap((column, index) => {
    const [used, budget] = [toNumber(row[index + 2]), toNumber(budgets[index + 2])];
    if (used <= budget && used >= LEAST_USE * budget) return [];
    return `${nameOf(row)}: ${column} ${used > budget ? "rose" : "fell"} from ${budget} to ${used}`;
  });
}

it("every load keeps its budgets, and needs them: `npm run generate budgets` writes new ones", async () => {
  const rows: string[][] = [];
  for (const size of [3, 5])
    for (const load of LOADS) {
      const counts = await count(load, size);
      rows.push([load.name, String(size), ...COLUMNS.map((column) => toText(counts[column]))]);
    }
  if (process.env["SYNOD_BUDGETS"] === "write") {
    const text = table([["load", "members", ...COLUMNS], ...rows]);
    writeFileSync(PAGE, readFileSync(PAGE, "utf8").replace(TABLE, text));
    process.stdout.write(`${text}\n`);
  }
  const budgets = readBudgets();
  expect(budgets.map(nameOf)).toEqual(rows.map(nameOf));
  expect(rows.flatMap((row, index) => faultsOf(row, budgets[index]))).toEqual([]);
});
