// Runs in the place of Grafana, in a cluster without a registry. It reads the files that Grafana would read. It serves
// the home dashboard and the list of all, and passes other requests on to the data source. It cannot show that Grafana
// accepts those files.
import { globSync, readFileSync } from "node:fs";
import { createServer, get } from "node:http";

function setting(files: string, pattern: RegExp): string {
  const value = pattern.exec(readFileSync(globSync(`/etc/grafana/${files}`)[0] ?? files, "utf8"))?.[1];
  if (value === undefined) throw new Error(`${files} lacks ${pattern}.`);
  return value;
}

const dataSource = setting("provisioning/datasources/*.yaml", /url: (\S+)/);
const directory = setting("provisioning/dashboards/*.yaml", /path: ([^\s}]+)/);
const PAGES: Readonly<Record<string, string>> = {
  "/": readFileSync(setting("grafana.ini", /default_home_dashboard_path = (\S+)/), "utf8"),
  "/dashboards": JSON.stringify(globSync("*.json", { cwd: directory }).sort()),
  "/api/health": "{}",
};

createServer(({ url = "" }, response) => {
  if (url in PAGES) return void response.end(PAGES[url]);
  get(dataSource + url, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502))).on("error", (error) =>
    response.destroy(error),
  );
}).listen(3000);
process.on("SIGTERM", () => process.exit());
