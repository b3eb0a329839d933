import * as grafana from "@grafana/grafana-foundation-sdk/dashboard";
import * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import { COLOURS } from "../../src/chaos/colours.ts";
import { DATA_SOURCE, MIN_STEP, type Panel } from "./panel.ts";

/** A row of the dashboard. Its panels wrap after 24 columns. */
export interface Section {
  /** A row with a title is collapsed. The others come first, have one line each, and make the first screen. */
  readonly title?: string;
  /** In grid units. */
  readonly height: number;
  /** One width for all panels, or one for each. */
  readonly width: number | readonly number[];
  readonly panels: readonly Panel[];
}

export interface Variable {
  readonly name: string;
  readonly label: string;
  /** A query for the values to choose from. */
  readonly query: string;
}

export interface Annotation {
  readonly name: string;
  readonly expr: string;
  readonly text: string;
}

export interface DashboardParts {
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  readonly refresh?: string;
  /** The start of the time range. */
  readonly from?: string;
  readonly variables: readonly Variable[];
  readonly annotations: readonly Annotation[];
  readonly sections: readonly Section[];
}

/**
 * Builds a dashboard in Grafana's classic model, which can be imported from a file. Grafana's own types make sure that
 * it knows every field.
 */
export function dashboard(parts: DashboardParts): object {
  const { uid, title, description, refresh = "30s", from = "now-1h", variables, annotations, sections } = parts;
  const builder = new grafana.DashboardBuilder(title)
    .uid(uid)
    .description(description)
    .tags(["synod", "paxos"])
    .tooltip(grafana.DashboardCursorSync.Crosshair)
    .link(linksToOthers())
    .refresh(refresh)
    .time({ from, to: "now" })
    .timezone("browser")
    .variables([dataSourceVariable(), ...variables.map(variableOf)])
    .annotations(annotations.map(annotationOf));
  let [id, y] = [0, 0];
  for (const { title: header, height, width, panels } of sections) {
    const row = header === undefined ? null : new grafana.RowBuilder(header).id((id += 1));
    for (const [index, panel] of panels.entries()) {
      const span = typeof width === "number" ? width : (width[index] as number);
      (row ?? builder).withPanel(
        panel
          .id((id += 1))
          .height(height)
          .span(span),
      );
    }
    if (row !== null) builder.withRow(row.gridPos({ x: 0, y, w: 24, h: 1 }));
    y += row === null ? height : 1;
  }
  return builder.build();
}

function linksToOthers(): grafana.DashboardLinkBuilder {
  return new grafana.DashboardLinkBuilder("Synod")
    .type(grafana.DashboardLinkType.Dashboards)
    .tags(["synod"])
    .includeVars(true)
    .keepTime(true);
}

function dataSourceVariable(): grafana.DatasourceVariableBuilder {
  return new grafana.DatasourceVariableBuilder("datasource").label("Data source").type("prometheus").multi(false);
}

/** There is no choice "All", because a sum of two clusters describes neither. */
function variableOf({ name, label, query }: Variable): grafana.QueryVariableBuilder {
  return new grafana.QueryVariableBuilder(name)
    .label(label)
    .datasource(DATA_SOURCE)
    .query({ qryType: 5, query, refId: "PrometheusVariableQueryEditor-VariableQuery" })
    .includeAll(false)
    .multi(false)
    .refresh(grafana.VariableRefresh.OnTimeRangeChanged)
    .sort(grafana.VariableSort.AlphabeticalAsc);
}

function annotationOf({ name, expr, text }: Annotation): grafana.AnnotationQueryBuilder {
  return new grafana.AnnotationQueryBuilder()
    .name(name)
    .datasource(DATA_SOURCE)
    .enable(true)
    .hide(false)
    .iconColor(COLOURS.leader.name)
    .titleFormat(name)
    .textFormat(text)
    .target(new prometheus.DataqueryBuilder().refId("Anno").expr(expr).interval(MIN_STEP));
}
