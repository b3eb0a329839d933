import type { Builder } from "@grafana/grafana-foundation-sdk/cog";
import * as common from "@grafana/grafana-foundation-sdk/common";
import * as dashboard from "@grafana/grafana-foundation-sdk/dashboard";
import * as heatmap from "@grafana/grafana-foundation-sdk/heatmap";
import * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import * as stat from "@grafana/grafana-foundation-sdk/stat";
import * as stateTimeline from "@grafana/grafana-foundation-sdk/statetimeline";
import * as grafanaTable from "@grafana/grafana-foundation-sdk/table";
import * as timeSeries from "@grafana/grafana-foundation-sdk/timeseries";

/** A panel without id and size, which the dashboard gives it. */
export interface Panel extends Builder<dashboard.Panel> {
  id(id: number): this;
  height(rows: number): this;
  span(columns: number): this;
}

export interface Query {
  readonly expr: string;
  readonly legend: string;
}

interface Look {
  /** Grafana's name of the unit; "short" by default. */
  readonly unit?: string;
  readonly description: string;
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

function colorOfText(): dashboard.FieldColorBuilder {
  return new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.Fixed).fixedColor("text");
}

function overTime(title: string, queries: readonly Query[], { unit = "short", description }: Look) {
  const tooltip = new common.VizTooltipOptionsBuilder()
    .mode(common.TooltipDisplayMode.Multi)
    .sort(common.SortOrder.Descending);
  return new timeSeries.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .targets(queries.map(queryOf))
    .unit(unit)
    .min(0)
    .colorScheme(new dashboard.FieldColorBuilder().mode(dashboard.FieldColorModeId.PaletteClassic))
    .showPoints(common.VisibilityMode.Never)
    .legend(quietLegend())
    .tooltip(tooltip);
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
    .decimals(0)
    .maxDataPoints(120)
    .stacking(new common.StackingConfigBuilder().mode(common.StackingMode.Normal).group("A"));
}

/** A tile asks only for the present. With a range, it would keep the last value of a pod that is gone. */
function tile(title: string, query: Query, { unit = "short", description }: Look): stat.PanelBuilder {
  return new stat.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf(query).instant())
    .unit(unit)
    .colorScheme(colorOfText())
    .colorMode(common.BigValueColorMode.Value)
    .graphMode(common.BigValueGraphMode.None)
    .textMode(common.BigValueTextMode.Value)
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(["last"]).fields("").values(false));
}

/** The current value as a large number. A percentile is NaN while nothing happens. */
export function figure(title: string, query: Query, look: Look): Panel {
  const options = { match: dashboard.SpecialValueMatch.NotANumber, result: { text: "idle" } };
  return tile(title, query, look).mappings([{ type: dashboard.MappingType.SpecialValue, options }]);
}

/** The name of the pod that `expr` selects, or "none" in red. The pod's value must not be 0. */
export function nameplate(title: string, expr: string, look: Look): Panel {
  const query = { expr: `${expr} or on () label_replace(vector(0), "pod", "none", "", "")`, legend: "{{pod}}" };
  return tile(title, query, look)
    .textMode(common.BigValueTextMode.Name)
    .mappings(mappingsOf([{ value: 0, text: "none", color: "red" }]));
}

/** The current state, on a background of its colour. */
export function light(title: string, query: Query, shown: readonly State[], look: Look): Panel {
  return tile(title, query, look).colorMode(common.BigValueColorMode.Background).mappings(mappingsOf(shown));
}

export interface State {
  readonly value: number;
  readonly text: string;
  readonly color: string;
}

function mappingsOf(shown: readonly State[]): dashboard.ValueMapping[] {
  const options = Object.fromEntries(
    shown.map(({ value, text, color }, index) => [String(value), { text, color, index }]),
  );
  return [{ type: dashboard.MappingType.ValueToText, options }];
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
    .colorScheme(colorOfText())
    .mappings(mappingsOf(shown))
    .fillOpacity(80)
    .lineWidth(0)
    .mergeValues(true)
    .showValue(common.VisibilityMode.Never)
    .alignValue(common.TimelineValueAlignment.Left)
    .rowHeight(0.8)
    .legend(quietLegend())
    .tooltip(new common.VizTooltipOptionsBuilder().mode(common.TooltipDisplayMode.Single).sort(common.SortOrder.None));
}

/** A heat map of a histogram over time. `expr` must sum by `le`. */
export function heat(title: string, expr: string, { unit = "s", description }: Look): Panel {
  const color = new heatmap.HeatmapColorOptionsBuilder()
    .mode(heatmap.HeatmapColorMode.Scheme)
    .scheme("Oranges")
    .scale(heatmap.HeatmapColorScale.Exponential)
    .exponent(0.5)
    .fill("dark-orange")
    .reverse(false)
    .steps(64);
  return new heatmap.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf({ expr, legend: "{{le}}" }).format(prometheus.PromQueryFormat.Heatmap))
    .calculate(false)
    .cellGap(1)
    .color(color)
    .filterValues(new heatmap.FilterValueRangeBuilder().le(1e-9))
    .rowsFrame(new heatmap.RowsHeatmapOptionsBuilder().layout(common.HeatmapCellLayout.Auto))
    .yAxis(new heatmap.YAxisConfigBuilder().axisPlacement(common.AxisPlacement.Left).unit(unit).reverse(false))
    .showLegend()
    .tooltip(new heatmap.HeatmapTooltipBuilder().mode(common.TooltipDisplayMode.Single));
}

/** A table of the current series, with these labels as columns. The unit and `shown` apply to the column "Value". */
export function table(
  title: string,
  expr: string,
  columns: readonly string[],
  { unit = "short", description }: Look,
  shown: readonly State[] = [],
): Panel {
  return new grafanaTable.PanelBuilder()
    .title(title)
    .description(description)
    .datasource(DATA_SOURCE)
    .withTarget(queryOf({ expr, legend: "" }).format(prometheus.PromQueryFormat.Table).instant())
    .align(common.FieldTextAlignment.Auto)
    .overrideByName("Value", [
      { id: "unit", value: unit },
      { id: "mappings", value: mappingsOf(shown) },
    ])
    .cellHeight(common.TableCellHeight.Sm)
    .showHeader(true)
    .withTransformation({ id: "filterFieldsByName", options: { include: { names: columns } } });
}
