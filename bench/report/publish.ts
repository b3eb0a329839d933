// `npm run bench publish FILE` puts this run into the docs. Without a file, it draws the last one again.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { API_ROWS, CLIENT_COUNTS, COMMANDS } from "../etcd-api/rows.ts";
import { ALL_TRIALS, LEADER_FAILURES, WORKLOADS } from "../workloads.ts";
import { drawChart } from "./chart.ts";
import { amount, chartsOf, verdictOf, workloads } from "./panels.ts";
import { MISSING, table } from "./report.ts";
import type { Results } from "./results.ts";
import { describeSetting } from "./setting.ts";

export const PUBLISHED = join(import.meta.dirname, "published.json");
const ROOT = join(import.meta.dirname, "../..");

/** The text of each file that shows these results, by its path. Throws unless they are a whole run of a commit. */
export function publishedFiles(results: Results): Map<string, string> {
  const lacks = lacksOf(results);
  if (lacks.length > 0)
    throw new Error(`Run all of \`npm run bench\` on a commit. This run lacks: ${lacks.join("; ")}.`);
  const summary = summaryOf(results);
  return new Map([
    ...chartsOf(results).map(
      ([name, panels]) => [join(ROOT, `docs/images/bench-${name}.svg`), drawChart(panels)] as const,
    ),
    filled("README.md", { summary }),
    filled("docs/performance.md", {
      summary,
      setting: describeSetting(results),
      "etcd-api": apiTable(results),
      results: fullTable(results),
    }),
  ]);
}

function lacksOf(results: Results): string[] {
  const shown = chartsOf(results).flatMap(([, panels]) => panels.flatMap(({ rows }) => rows.map(({ title }) => title)));
  const titles = [...WORKLOADS, ...ALL_TRIALS, ...LEADER_FAILURES].map(({ title }) => title);
  return [
    ...(results.commit ? [] : ["a commit"]),
    ...titles.filter((title) => !shown.includes(title)),
    ...(API_ROWS.every(({ id }) => id in results.etcdApi) ? [] : ["etcd's API"]),
  ];
}

/** Replaces the paragraph after each comment `<!-- NAME -->` in a page. Returns the page's path and its new text. */
export function filled(page: string, paragraphs: Readonly<Record<string, string>>): [string, string] {
  const path = join(ROOT, page);
  let text = readFileSync(path, "utf8");
  for (const [name, paragraph] of Object.entries(paragraphs)) {
    const old = new RegExp(`(?<=<!-- ${name} -->\\n\\n)(.+\\n)+`);
    if (!old.test(text)) throw new Error(`${page} has no paragraph after <!-- ${name} -->.`);
    text = text.replace(old, `${paragraph}\n`);
  }
  return [path, text];
}

function summaryOf(results: Results): string {
  const own = (...ids: string[]): string => {
    const chosen = WORKLOADS.filter(({ id }) => ids.includes(id));
    return times(workloads(results, "opsPerSecond", chosen).map(({ synod, etcd }) => synod / etcd));
  };
  const api = (...ids: string[]): string => times(ids.flatMap((id) => results.etcdApi[id] ?? []));
  const [puts, reads] = [own("put-100", "put-1000"), own("read-100", "read-1000")];
  const [apiPuts, apiReads] = [api("put-100", "put-1000"), api("range-100", "range-1000")];
  return [
    `- With 100 and 1,000 callers, synod makes ${puts} etcd's puts, and ${reads} its reads.`,
    `- With TLS, tokens and 100 callers, it makes ${own("put-100-secure")} etcd's puts.`,
    `- With 100 and 1,000 callers of etcd's own tool, synod makes ${apiPuts} the puts, and ${apiReads} the reads.`,
  ].join("\n");
}

function times(ratios: readonly number[]): string {
  const ends = new Set([Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(1)));
  return `${[...ends].join(" to ")} times`;
}

function apiTable({ etcdApi }: Results): string {
  const headings = CLIENT_COUNTS.map((count) => (count === 1 ? "1 caller" : `${count.toLocaleString("en")} callers`));
  const rows = COMMANDS.map((command) => [
    `\`${command}\``,
    ...CLIENT_COUNTS.map((count) => etcdApi[`${command}-${count}`]?.toFixed(1) ?? MISSING),
  ]);
  return table([["Command", ...headings], ...rows]);
}

function fullTable(results: Results): string {
  const rows = chartsOf(results)
    .flatMap(([, panels]) => panels)
    .flatMap((panel) => [
      [`**${panel.title}**`, "", "", ""],
      ...panel.rows.map((row) => [
        row.title,
        amount(row.synod, row.unit),
        amount(row.etcd, row.unit),
        verdictOf(row).text,
      ]),
    ]);
  return table([["Measurement", "synod", "etcd", "Better"], ...rows]);
}

if (import.meta.main) {
  const [file = PUBLISHED, ...others] = process.argv.slice(2);
  if (others.length > 0) throw new Error("Name one file. The docs show a single run.");
  const results = JSON.parse(readFileSync(file, "utf8")) as Results;
  for (const [path, text] of publishedFiles(results)) writeFileSync(path, text);
  writeFileSync(PUBLISHED, `${JSON.stringify(results)}\n`);
}
