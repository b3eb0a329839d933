import { isDeepStrictEqual } from "node:util";
import { CLUSTER_DASHBOARD } from "./cluster.ts";
import { CONTROLLER_DASHBOARD } from "./controller.ts";
import { ELECTIONS_DASHBOARD } from "./elections.ts";

export const DASHBOARD_DIRECTORY: URL = new URL("../../helm/synod/files/dashboards/", import.meta.url);

/** Defaults of the SDK that its builders cannot unset. The files leave them out. */
const UNWANTED: Readonly<Record<string, unknown>> = {
  // This would hide links and the switches of annotations in a menu.
  placement: "inControlsMenu",
  // Any value gives a state timeline a pager, even for a single page.
  perPage: 20,
  // These belong to features that no dashboard uses: interval variables, repeated panels and the footers of tables.
  auto: false,
  auto_min: "10s",
  auto_count: 30,
  repeatDirection: "h",
  footer: { show: false, reducer: [], countRows: false },
};

/** The dashboards in the chart, by file name. Grafana's sidecar puts the files of all charts into one directory. */
export const DASHBOARD_FILES: Readonly<Record<string, string>> = {
  "synod-elections.json": text(ELECTIONS_DASHBOARD),
  "synod-cluster.json": text(CLUSTER_DASHBOARD),
  "synod-controller.json": text(CONTROLLER_DASHBOARD),
};

function text(dashboard: object): string {
  const wanted = (key: string, value: unknown): unknown =>
    isDeepStrictEqual(UNWANTED[key], value) ? undefined : value;
  return `${JSON.stringify(dashboard, wanted, 2)}\n`;
}
