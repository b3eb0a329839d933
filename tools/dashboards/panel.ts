import type { Builder } from "@grafana/grafana-foundation-sdk/cog";
import * as common from "@grafana/grafana-foundation-sdk/common";
import * as dashboard from "@grafana/grafana-foundation-sdk/dashboard";
import * as heatmap from "@grafana/grafana-foundation-sdk/heatmap";
import * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import * as stat from "@grafana/grafana-foundation-sdk/stat";
import * as stateTimeline from "@grafana/grafana-foundation-sdk/statetimeline";
import * as grafanaTable from "@grafana/grafana-foundation-sdk/table";
import * as timeSeries from "@grafana/grafana-foundation-sdk/timeseries";
import { COLOURS, type Meaning } from "../../src/chaos/colours.ts";
import { labelled, type Query } from "./queries.ts";

/** A panel without id and size, which the dashboard gives it. */
export interface Panel extends Builder<dashboard.Panel> {
  id(id: number): this;
  height(rows: number): this;
  span(columns: number): this;
}

interface Look {
  /** Grafana's name of the unit; "locale" by default, which shows whole numbers. */
  readonly unit?: string;
  readonly description: string;
  /** The meaning of all series of a chart, or of those whose names match a pattern. */
  readonly means?: Meaning | Readonly<Record<string, Meaning>>;
}

/** The data source that is chosen at the top of the dashboard. */
export const DATA_SOURCE: common.DataSourceRef = Object.freeze({ type: "prometheus", uid: "${datasource}" });

/** Without this, Grafana takes the scrape interval of the data source. That is often 30 s, and hides a restart. */
export const MIN_STEP = "5s";

function queryOf({ expr, legend }: Query, index = 0): prometheus.DataqueryBuilder {
  const query = new prometheus.DataqueryBuilder()
    .datasource(DATA_SOURCE)
    .editorMode(prometheus.QueryEditorMode.Code)
    .expr(expr)
    .legendFormat(legend)
    .range()
    .refId(String.fromCharCode(65 + index));
  // Grafana derives the window of a rate from the step, and that window must span several scrapes.
  return expr.includes("$__rate_interval") ? query : query.interval(MIN_STEP);
}

function quietLegend(): common.VizLegendOptionsBuilder {
  return new common.VizLegendOptionsBuilder()
    .displayMode(common.LegendDisplayMode.List)
    .placement(common.LegendPlacement.Bottom)
    .showLegend(true)
    .calcs([]);
}

function fixed(colour: string): dashboard.FieldColorBuilder {
  return new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.Fixed).fixedColor(colour);
}

/** They only tell lines apart. Grafana's own palette would paint one member green, and the next one yellow. */
const NEUTRAL = [COLOURS.measure.name, "#b877d9", "#c4a484", "#f29ed0", "#9aa5b8"];

/** Colours by a pattern of the series' name. A member has the same one in each chart, as have the links to it. */
function coloursOf(queries: readonly Query[], { means }: Look): (readonly [string, string | undefined])[] {
  const meant = Object.entries<Meaning>(typeof means === "string" ? { none: "passive" } : (means ?? {}));
  const neutral = queries.flatMap(({ legend }, index) => {
    if (/^{{(pod|peer)}}/.test(legend)) return NEUTRAL.map((colour, n) => [`.*-[${n}${n + 5}]`, colour] as const);
    return legend.includes("{{") ? [] : [[legend, NEUTRAL[index]] as const];
  });
  return [...neutral, ...meant.map(([pattern, meaning]) => [pattern, COLOURS[meaning].name] as const)];
}

/** The least height of an axis, by unit. Grafana would let the axis of a flat zero run to 100. */
const LEAST_TOP: Readonly<Record<string, number>> = { s: 0.01, percentunit: 0.1, bytes: 1_024, Bps: 1_000 };

function overTime(title: string, queries: readonly Query[], look: Look) {
  const { unit = "locale", description, means } = look;
  const shade = COLOURS[typeof means === "string" ? means : "measure"].name;
  const colours = coloursOf(queries, look);
  // A dozen kinds need Grafana's whole palette.
  const isOpenEnded = colours.length === 0;
  const tooltip = new common.VizTooltipOptionsBuilder()
    .mode(common.TooltipDisplayMode.Multi)
    .sort(common.SortOrder.Descending);
  const panel = new timeSeries.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .targets(queries.map(queryOf))
    .unit(unit)
    .min(0)
    .axisSoftMax(LEAST_TOP[unit] ?? 1)
    .colorScheme(fixed(shade).mode(dashboard.FieldColorModeId[isOpenEnded ? "PaletteClassic" : "Shades"]))
    .showPoints(common.VisibilityMode.Never)
    .legend(quietLegend())
    .tooltip(tooltip);
  for (const [pattern, colour = shade] of colours)
    panel.overrideByRegexp(`/^(${pattern})$/`, [{ id: "color", value: fixed(colour).build() }]);
  return unit === "locale" ? panel.decimals(0) : panel;
}

/** A line chart over time. */
export function lines(title: string, queries: readonly Query[], look: Look): Panel {
  return overTime(title, queries, look)
    .drawStyle(common.GraphDrawStyle.Line)
    .lineWidth(1)
    .fillOpacity(10)
    .spanNulls(false);
}

/** A line chart of values that jump. */
export function steps(title: string, queries: readonly Query[], look: Look): Panel {
  return overTime(title, queries, look).lineInterpolation(common.LineInterpolation.StepAfter).lineWidth(2);
}

/** Stacked bars over time, for rare events. */
export function bars(title: string, queries: readonly Query[], look: Look): Panel {
  return overTime(title, queries, look)
    .drawStyle(common.GraphDrawStyle.Bars)
    .lineWidth(0)
    .fillOpacity(80)
    .maxDataPoints(60)
    .stacking(new common.StackingConfigBuilder().mode(common.StackingMode.Normal).group("A"));
}

/** A tile asks only for the present. With a range, it would keep the last value of a pod that is gone. */
function tile(title: string, query: Query, { unit = "locale", description }: Look): stat.PanelBuilder {
  return new stat.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf(query).instant())
    .unit(unit)
    .noValue("unknown")
    .colorScheme(fixed("text"))
    .colorMode(common.BigValueColorMode.Value)
    .graphMode(common.BigValueGraphMode.None)
    .textMode(common.BigValueTextMode.Value)
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(["last"]).fields("").values(false));
}

/** The current value as a large number. A percentile is NaN while nothing happens. */
export function figure(title: string, query: Query, look: Look, shown: readonly State[] = []): stat.PanelBuilder {
  const options = { match: dashboard.SpecialValueMatch.NotANumber, result: { text: "idle" } };
  return tile(title, query, look).mappings([
    ...mappingsOf(shown),
    { type: dashboard.MappingType.SpecialValue, options },
  ]);
}

/** A number that takes a colour at `limit`. */
export function meter(title: string, query: Query, limit: number, look: Look, above: Meaning = "warning"): Panel {
  const levels = [
    { value: null, color: "text" },
    { value: limit, color: COLOURS[above].name },
  ];
  return figure(title, query, look)
    .colorScheme(new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.Thresholds))
    .thresholds(new dashboard.ThresholdsConfigBuilder().mode(dashboard.ThresholdsMode.Absolute).steps(levels));
}

/**
 * The name of the pod that `expr` selects, whose value must be positive. Without one, it says "none": in red if `harm`
 * is 1, and in grey if it is 0. Without that too, it says "unknown".
 */
export function nameplate(title: string, expr: string, harm: string, look: Look): Panel {
  const choices = [expr, labelled(`(${harm}) - 1`, "pod", "none"), labelled("vector(-1)", "pod", "unknown")];
  return tile(title, { expr: choices.join(" or on () "), legend: "{{pod}}" }, look)
    .textMode(common.BigValueTextMode.Name)
    .colorScheme(fixed(COLOURS.leader.name))
    .mappings(
      mappingsOf([
        { value: 0, text: "none", means: "failure" },
        { value: -1, text: "none", means: "passive" },
      ]),
    );
}

/** The current state, on a background of its colour. */
export function light(title: string, query: Query, shown: readonly State[], look: Look): Panel {
  return tile(title, query, look)
    .colorScheme(fixed(COLOURS.passive.name))
    .colorMode(common.BigValueColorMode.Background)
    .mappings(mappingsOf(shown));
}

export interface State {
  readonly value: number;
  readonly text: string;
  readonly means: Meaning;
}

function mappingsOf(shown: readonly State[]): dashboard.ValueMapping[] {
  const options = Object.fromEntries(
    shown.map(({ value, text, means }, index) => [String(value), { text, color: COLOURS[means].name, index }]),
  );
  return shown.length === 0 ? [] : [{ type: dashboard.MappingType.ValueToText, options }];
}

/** The state of each series over time. */
export function states(
  title: string,
  queries: readonly Query[],
  shown: readonly State[],
  { description }: Look,
): Panel {
  return new stateTimeline.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .targets(queries.map(queryOf))
    .colorScheme(fixed(COLOURS.passive.name))
    .mappings(mappingsOf(shown))
    .fillOpacity(80)
    .lineWidth(0)
    .mergeValues(true)
    .showValue(common.VisibilityMode.Auto)
    .alignValue(common.TimelineValueAlignment.Left)
    .rowHeight(0.8)
    .legend(quietLegend())
    .tooltip(new common.VizTooltipOptionsBuilder().mode(common.TooltipDisplayMode.Single).sort(common.SortOrder.None));
}

/** A heat map of a histogram over time. `expr` must sum by `le`. */
export function heat(title: string, expr: string, { unit = "s", description }: Look): Panel {
  const color = new heatmap.HeatmapColorOptionsBuilder()
    .mode(heatmap.HeatmapColorMode.Scheme)
    .scheme("Purples")
    .scale(heatmap.HeatmapColorScale.Exponential)
    .exponent(0.5)
    .fill(COLOURS.measure.name)
    .reverse(false)
    .steps(64);
  return new heatmap.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf({ expr, legend: "{{le}}" }).format(prometheus.PromQueryFormat.Heatmap))
    .calculate(false)
    .cellGap(1)
    .exemplarsColor(COLOURS.measure.name)
    .color(color)
    .filterValues(new heatmap.FilterValueRangeBuilder().le(1e-9))
    .rowsFrame(new heatmap.RowsHeatmapOptionsBuilder().layout(common.HeatmapCellLayout.Auto))
    .yAxis(new heatmap.YAxisConfigBuilder().axisPlacement(common.AxisPlacement.Left).unit(unit).reverse(false))
    .showLegend()
    .tooltip(new heatmap.HeatmapTooltipBuilder().mode(common.TooltipDisplayMode.Single));
}

/** A table of the current series, with a heading for each of these labels. The unit and `shown` apply to "Value". */
export function table(
  title: string,
  expr: string,
  columns: Readonly<Record<string, string>>,
  { unit = "locale", description }: Look,
  shown: readonly State[] = [],
): Panel {
  const names = Object.keys(columns);
  const indexByName = Object.fromEntries(names.map((name, index) => [name, index]));
  return new grafanaTable.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf({ expr, legend: "" }).format(prometheus.PromQueryFormat.Table).instant())
    .align(common.FieldTextAlignment.Auto)
    .overrideByName(columns["Value"] ?? "Value", [
      { id: "unit", value: unit },
      { id: "mappings", value: mappingsOf(shown) },
    ])
    .cellHeight(common.TableCellHeight.Sm)
    .showHeader(true)
    .withTransformation({ id: "filterFieldsByName", options: { include: { names } } })
    .withTransformation({ id: "sortBy", options: { sort: [{ field: names[0] }] } })
    .withTransformation({ id: "organize", options: { indexByName, renameByName: columns } });
}
