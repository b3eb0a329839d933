// Runs `npm run demo`, deletes the leader, and opens each dashboard in the real Grafana. It fails on a panel error or
// "No data", and keeps screenshots in .history/grafana. This script has never run.
import assert from "node:assert/strict";
import { join } from "node:path";
import { chromium, type Page } from "playwright-core";
import { DASHBOARD_FILES } from "../../../tools/dashboards/files.ts";
import { Program } from "../../harness/program.ts";
import { until } from "../../harness/kubernetes/until.ts";
import { readDashboard } from "../../../tools/dashboards/read.ts";
import { ROOT, run } from "../../../tools/programs.ts";
import { addToolsToPath } from "../../../tools/install/path.ts";
import { faultyPanels, panelOf } from "./panels.ts";

/** Prometheus has to start and find its targets. Rates then need a few scrapes. */
const BOUND_MS = 300_000;

async function check(page: Page, file: string): Promise<void> {
  const dashboard = readDashboard(file);
  try {
    await until(file, BOUND_MS, async () => (await faultyPanels(page, dashboard)).join("\n") || null);
  } catch (error) {
    console.error(String(error));
    process.exitCode = 1;
  }
  await page.screenshot({ path: join(ROOT, ".history/grafana", `${dashboard.uid}.png`) });
}

async function checkReadOnly({ request }: Page): Promise<void> {
  const saved = await request.post("/api/dashboards/db", { data: { dashboard: { title: "mine" } } });
  assert(!saved.ok(), "A viewer can save a dashboard.");
  const login = await request.post("/login", { data: { user: "admin", password: "admin" } });
  assert(!login.ok(), "A viewer can log in as admin.");
}

/** The home page must show the next leader within 15 s, without a reload. */
async function checkElection(page: Page, deleteCommand: string): Promise<void> {
  await page.goto("/");
  const leader = panelOf(page, "Leader").getByText(/^synod-\d$/);
  const old = await leader.innerText({ timeout: BOUND_MS });
  await Promise.all([
    run("sh", ["-c", deleteCommand]),
    leader.filter({ hasNotText: old }).waitFor({ timeout: 15_000 }),
  ]);
}

addToolsToPath();
const browser = await chromium.launch({ channel: "chrome" });
const demo = new Program([process.execPath, "tools/demo.ts"], {}, ROOT);
try {
  await demo.says(/Ctrl-C/);
  const [, baseURL = "", deleteCommand = ""] = /Dashboard: (\S+)[^]*(kubectl .* delete pod .*)/.exec(demo.output) ?? [];
  const page = await browser.newPage({ baseURL, locale: "en-US" });
  await checkReadOnly(page);
  await checkElection(page, deleteCommand);
  for (const file of Object.keys(DASHBOARD_FILES)) await check(page, file);
} finally {
  demo.child.kill();
  await browser.close();
}
