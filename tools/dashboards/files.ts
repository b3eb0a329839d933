import { CLUSTER_DASHBOARD } from "./cluster.ts";
import { CONTROLLER_DASHBOARD } from "./controller.ts";
import { ELECTIONS_DASHBOARD } from "./elections.ts";

export const DASHBOARD_DIRECTORY: URL = new URL("../../helm/synod/files/dashboards/", import.meta.url);

/** The dashboards in the chart, by file name. Grafana's sidecar puts the files of all charts into one directory. */
export const DASHBOARD_FILES: Readonly<Record<string, string>> = {
  "synod-elections.json": text(ELECTIONS_DASHBOARD),
  "synod-cluster.json": text(CLUSTER_DASHBOARD),
  "synod-controller.json": text(CONTROLLER_DASHBOARD),
};

function text(dashboard: object): string {
  return `${JSON.stringify(dashboard, null, 2)}\n`;
}
