import { readdirSync, readFileSync } from "node:fs";
import * as grafana from "@grafana/grafana-foundation-sdk/dashboard";
import * as heatmap from "@grafana/grafana-foundation-sdk/heatmap";
import * as stat from "@grafana/grafana-foundation-sdk/stat";
import * as stateTimeline from "@grafana/grafana-foundation-sdk/statetimeline";
import * as table from "@grafana/grafana-foundation-sdk/table";
import * as timeSeries from "@grafana/grafana-foundation-sdk/timeseries";
import { describe, expect, it } from "vitest";
import { DASHBOARD_FILES, DASHBOARD_DIRECTORY } from "../../tools/dashboards/files.ts";
import { exposedFamilies } from "../../tools/reference/metric-families.ts";
import { COLOURS } from "../../src/chaos/colours.ts";
import { expressionsOf, type Dashboard, metricsIn, readDashboard } from "../../tools/dashboards/read.ts";
import { ORACLES } from "../e2e/support/tile-oracles.ts";
import { FIRST_TILES } from "./shown-dashboard.ts";

const NAMES = Object.keys(DASHBOARD_FILES);
/** The panel types that show queries. Rows only group them. */
const TYPES = ["timeseries", "stat", "state-timeline", "heatmap", "table"];
const DATA_SOURCE = { type: "prometheus", uid: "${datasource}" };

/** The SDK writes its defaults into the files. Each of these fields is set by the sources, or has a default that suits. */
const REVIEWED =
  `alignValue allowCustomValue annotations asDropdown builtIn calculate cellGap cellHeight collapsed color
  colorMode editable enable exemplars fillOpacity filterValues fiscalYearStartMonth frameIndex graphMode graphTooltip
  hide icon iconColor id includeAll includeVars inspect justifyMode keepTime legend lineWidth mergeValues multi name
  orientation panels percentChangeColorMode reduceOptions rowHeight schemaVersion selectionMode showHeader
  showPercentChange showTypeIcons showValue skipUrlSync tags targetBlank templating textMode timezone title tooltip
  transparent type wideLayout yAxis align`.split(/\s+/);
const SDK_DEFAULTS = [
  grafana.defaultDashboard(),
  grafana.defaultDashboardLink(),
  grafana.defaultVariableModel(),
  grafana.defaultAnnotationQuery(),
  grafana.defaultPanel(),
  grafana.defaultRowPanel(),
  ...[heatmap, stat, stateTimeline, table, timeSeries].map((panel) => panel.defaultOptions()),
  ...[heatmap, stateTimeline, table, timeSeries].map((panel) => panel.defaultFieldConfig()),
].flatMap((defaults) => Object.entries(defaults));

function panelsOf(dashboard: Dashboard): Dashboard["panels"] {
  return dashboard.panels.filter(({ type }) => type !== "row");
}

describe("the dashboards", () => {
  it("are up to date with their sources, and there are no other files", () => {
    expect(readdirSync(DASHBOARD_DIRECTORY).sort()).toEqual([...NAMES].sort());
    for (const name of NAMES)
      expect(
        readFileSync(new URL(name, DASHBOARD_DIRECTORY), "utf8"),
        `${name} is outdated: run "npm run generate dashboards"`,
      ).toBe(DASHBOARD_FILES[name]);
  });

  it('say "idle" instead of "NaN" for the commit time while nobody writes', () => {
    const tile = readDashboard("synod-cluster.json").panels.find(({ title }) => title.startsWith("Commit time,"));
    expect(tile?.fieldConfig?.defaults.mappings).toMatchObject([
      { options: { match: "nan", result: { text: "idle" } } },
    ]);
  });

  it("have no tile on the first screen that no test compares with the clients", () => {
    expect(Object.keys(ORACLES)).toEqual(FIRST_TILES);
  });

  it("have unique uids, and no ids, which are specific to one Grafana", () => {
    const uids = NAMES.map((name) => readDashboard(name).uid);
    expect(new Set(uids).size).toBe(uids.length);
    for (const name of NAMES) expect(readDashboard(name)).not.toHaveProperty("id");
  });
});

describe.each(NAMES)("the dashboard %s", (name) => {
  const dashboard = readDashboard(name);

  it("uses version 42, the last one of the classic model", () => {
    expect(dashboard).toMatchObject({
      schemaVersion: 42,
      title: expect.stringMatching(/^Synod \//),
      tags: ["synod", "paxos"],
      timezone: "browser",
    });
  });

  it("lists the problems in a window of 768 pixels, and collapses the rest", () => {
    const open = panelsOf(dashboard).filter(({ row }) => row === undefined);
    expect(open.map(({ title }) => title)).toContain("Problems");
    // A row of Grafana's grid takes 38 pixels. The rest is left for its menus.
    expect(Math.max(...open.map(({ gridPos: { y, h } }) => y + h)) * 38).toBeLessThanOrEqual(768 - 150);
    expect(dashboard.panels.filter(({ type, collapsed }) => type === "row" && collapsed !== true)).toEqual([]);
  });

  it("shows states in the colours of the chaos report", () => {
    const known = ["text", ...Object.values(COLOURS).map((colour) => colour.name)];
    const used = [...JSON.stringify(dashboard).matchAll(/"(?:color|iconColor)":"(.*?)"/g)].map(([, colour]) => colour);
    expect(known).toEqual(expect.arrayContaining(used));
  });

  it("has whole numbers on each axis that counts", () => {
    for (const { title, type, fieldConfig } of dashboard.panels)
      if (type === "timeseries" && fieldConfig?.defaults.unit === "locale")
        expect(fieldConfig.defaults.decimals, title).toBe(0);
  });

  it("gives each panel a unique id and a place without overlaps within 24 columns", () => {
    const ids = dashboard.panels.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
    const taken = new Set<string>();
    for (const {
      title,
      row,
      gridPos: { x, y, w, h },
    } of dashboard.panels) {
      expect(x + w, title).toBeLessThanOrEqual(24);
      for (let column = x; column < x + w; column++) {
        for (let line = y; line < y + h; line++) {
          expect(taken.has(`${row}:${column}:${line}`), `${title} overlaps another panel`).toBe(false);
          taken.add(`${row}:${column}:${line}`);
        }
      }
    }
  });

  it("gives each panel a unique title, a description, a known type, and queries to the chosen data source", () => {
    const titles = panelsOf(dashboard).map(({ title }) => title);
    expect(new Set(titles).size).toBe(titles.length);
    for (const { title, type, description, datasource, targets = [] } of panelsOf(dashboard)) {
      expect(TYPES, title).toContain(type);
      expect(description, title).toMatch(/\.$/);
      expect(datasource, title).toEqual(DATA_SOURCE);
      expect(targets.length, title).toBeGreaterThan(0);
      expect(new Set(targets.map(({ refId }) => refId)).size, title).toBe(targets.length);
      for (const target of targets) {
        expect(target.expr, title).not.toBe("");
        expect(target.datasource, title).toEqual(DATA_SOURCE);
      }
    }
  });

  it("offers a choice of the data source first, then of one cluster", () => {
    const [source, ...others] = dashboard.templating.list;
    expect(source).toMatchObject({ name: "datasource", type: "datasource", query: "prometheus" });
    expect(others.length).toBeGreaterThan(0);
    for (const variable of others)
      expect(variable).toMatchObject({ type: "query", datasource: DATA_SOURCE, includeAll: false, multi: false });
  });

  it("asks only for the present in its tiles, so that none keeps the value of a pod that is gone", () => {
    for (const { title, targets } of dashboard.panels.filter(({ type }) => type === "stat"))
      expect(targets, title).toMatchObject([{ instant: true, range: false }]);
  });

  it("restricts each metric to what is chosen, and estimates no counts", () => {
    const chosen = dashboard.templating.list.slice(1).map((variable) => `="$${variable.name}"`);
    for (const expr of expressionsOf(dashboard)) {
      expect(expr).not.toContain("increase(");
      for (const [selector] of expr.matchAll(/(?:synod|process)_\w+(?:\{.*?\})?/g))
        for (const label of chosen) expect(selector).toContain(label);
    }
  });

  it("links to the others", () => {
    expect(dashboard).toMatchObject({ links: [{ type: "dashboards", tags: ["synod"], includeVars: true }] });
    expect(dashboard, "Grafana hides such links in a menu").not.toHaveProperty("links.0.placement");
  });

  it("has no default of the SDK that nobody has reviewed", () => {
    const text = JSON.stringify(dashboard);
    const written = SDK_DEFAULTS.filter(([key, value]) => text.includes(`"${key}":${JSON.stringify(value)}`));
    expect(written.filter(([key]) => !REVIEWED.includes(key))).toEqual([]);
  });

  it("gives no unit to a whole table, because Grafana would format the names too", () => {
    for (const panel of dashboard.panels.filter(({ type }) => type === "table"))
      expect(panel, panel.title).not.toHaveProperty("fieldConfig.defaults.unit");
  });

  it("uses exactly the variables that it defines", () => {
    const text = JSON.stringify(dashboard);
    const used = new Set([...text.matchAll(/\$\{?([a-z]+)\b/g)].map(([, variable]) => variable));
    expect([...used].sort()).toEqual(dashboard.templating.list.map((variable) => variable.name).sort());
  });

  it("queries only metrics that exist", async () => {
    const known = new Set((await exposedFamilies()).map((family) => family.name));
    for (const expr of expressionsOf(dashboard)) {
      for (const metric of metricsIn(expr)) expect(known.has(metric), `${metric} in ${expr}`).toBe(true);
    }
  });
});
