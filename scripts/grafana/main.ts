// Follows the README from a new kind cluster to Grafana, deletes the leader, and opens each dashboard. It fails on a
// panel error or "No data", and keeps screenshots in .history/grafana. This script has never run.
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { chromium, type Page } from "playwright-core";
import { DASHBOARD_FILES } from "../../helm/dashboards/files.ts";
import { until } from "../../test/e2e/support/until.ts";
import { readDashboard } from "../../test/monitoring/dashboards.ts";
import { ROOT, run } from "../programs.ts";
import { readmeCommands } from "../readme.ts";
import { addToolsToPath } from "../tools/path.ts";
import { KIND_NODE_IMAGE } from "../tools/table.ts";
import { faultyPanels, panelOf } from "./panels.ts";

/** Prometheus has to start and find its targets. Rates then need a few scrapes. */
const BOUND_MS = 300_000;

const shell = (command: string): Promise<string> => run("bash", ["-c", command], { cwd: ROOT });
const background = (command: string): ChildProcess =>
  spawn("bash", ["-c", `exec ${command}`], { cwd: ROOT, stdio: "inherit" });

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

addToolsToPath();
const [installStack = "", installSynod = "", printPassword = "", forward = ""] = readmeCommands("With a dashboard");
for (const command of readmeCommands("On Kubernetes").filter((line) => /^(docker|kind) /.test(line)))
  await shell(command.replace("kind create cluster", `$& --image ${KIND_NODE_IMAGE}`));
await shell(installStack);
// The panel of the backups needs a schedule.
await shell(`${installSynod} --set-json 'cluster.backup={"schedule": "0 0 1 1 *", "claimName": "backups"}'`);
const data = { user: "admin", password: await shell(printPassword) };

const browser = await chromium.launch({ channel: "chrome" });
// The panels of the latency need clients.
const children = [forward, "node bin/synod.mjs chaos --kubernetes synod --watch --yes --duration 1800"].map(background);
try {
  const page = await browser.newPage({ baseURL: "http://localhost:3000", locale: "en-US" });
  await until("the login", BOUND_MS, async () => {
    const response = await page.request.post("/login", { data });
    return response.ok() ? null : response.text();
  });
  await check(page, "synod-cluster.json");
  await shell("kubectl delete pod --selector synod.dev/role=leader");
  await until("the dashboard counts the election", BOUND_MS, async () => {
    await page.goto("/d/synod");
    await panelOf(page, "Elections")
      .getByText(/^[1-9]$/)
      .waitFor();
    return null;
  });
  for (const file of Object.keys(DASHBOARD_FILES)) await check(page, file);
} finally {
  for (const child of children) child.kill("SIGINT");
  await browser.close();
}
