// `npm run bench:publish -- FILE` puts the rows of a run into the docs. Without a file, it draws them again.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { drawChart } from "./chart.ts";
import { amount, chartsOf, verdictOf } from "./panels.ts";
import { table } from "./report.ts";
import { mergeResults, type Results } from "./results.ts";

export const PUBLISHED = join(import.meta.dirname, "published.json");
const DOCS = join(import.meta.dirname, "../../docs");
const PAGE = join(DOCS, "performance.md");
const TABLE = /(?<=<!-- results -->\n\n)(\|.*\n)*/;

/** The text of each file that shows these results, by its path. */
export function publishedFiles(results: Results): Map<string, string> {
  const charts = chartsOf(results);
  const rows = charts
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
  return new Map([
    ...charts.map(([name, panels]) => [join(DOCS, `images/bench-${name}.svg`), drawChart(panels)] as const),
    [
      PAGE,
      readFileSync(PAGE, "utf8").replace(TABLE, `${table([["Measurement", "synod", "etcd", "Better"], ...rows])}\n`),
    ],
  ]);
}

if (import.meta.main) {
  const read = (file: string): Results => JSON.parse(readFileSync(file, "utf8")) as Results;
  const results = mergeResults(read(PUBLISHED), read(process.argv[2] ?? PUBLISHED));
  for (const [path, text] of publishedFiles(results)) writeFileSync(path, text);
  writeFileSync(PUBLISHED, `${JSON.stringify(results)}\n`);
}
