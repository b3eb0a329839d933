import { readFileSync } from "node:fs";
import { DASHBOARD_DIRECTORY } from "./files.ts";

export interface Target {
  readonly expr: string;
  readonly instant?: boolean;
  readonly refId: string;
  readonly datasource: object;
}

/** How a panel shows one value. */
export interface Look {
  readonly text: string;
  readonly color?: string;
}

export interface Dashboard {
  readonly uid: string;
  /** All of them, also those of collapsed rows. */
  readonly panels: readonly {
    /** The title of the collapsed row that holds it. */
    readonly row?: string;
    readonly collapsed?: boolean;
    readonly panels?: Dashboard["panels"];
    readonly id: number;
    readonly type: string;
    readonly title: string;
    readonly description?: string;
    readonly datasource?: object;
    readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
    readonly options?: { readonly textMode?: string };
    readonly fieldConfig?: {
      readonly defaults: {
        readonly unit?: string;
        readonly decimals?: number;
        readonly mappings?: readonly { readonly options: Readonly<Record<string, Look>> }[];
      };
    };
    readonly targets?: readonly Target[];
  }[];
  readonly templating: {
    readonly list: readonly { readonly name: string; readonly query: string | { readonly query: string } }[];
  };
  readonly annotations: {
    readonly list: readonly { readonly name: string; readonly target?: { readonly expr: string } }[];
  };
}

export function readDashboard(name: string): Dashboard {
  const file = JSON.parse(readFileSync(new URL(name, DASHBOARD_DIRECTORY), "utf8")) as Dashboard;
  const panels = file.panels.flatMap(({ panels: inner = [], ...outer }) => [
    outer,
    ...inner.map((panel) => ({ ...panel, row: outer.title })),
  ]);
  return { ...file, panels };
}

export interface NamedExpression {
  /** The title of the panel or annotation. */
  readonly title: string;
  readonly expr: string;
  readonly instant?: boolean;
}

/** All queries of a dashboard, including annotations. */
export function queriesOf({ panels, annotations }: Dashboard): NamedExpression[] {
  const ofPanels = panels.flatMap(({ title, targets = [] }) => targets.map((target) => ({ title, ...target })));
  const ofAnnotations = annotations.list.flatMap(({ name, target }) =>
    target === undefined ? [] : [{ title: name, expr: target.expr }],
  );
  return [...ofPanels, ...ofAnnotations];
}

export function expressionsOf(dashboard: Dashboard): string[] {
  return queriesOf(dashboard).map(({ expr }) => expr);
}

/** The metrics of synod and of the process in a PromQL expression. The series of a histogram count as one metric. */
export function metricsIn(expr: string): string[] {
  return [...expr.matchAll(/\b(?:synod|process|nodejs)_[a-z0-9_]+/g)].map(([name]) =>
    name.replace(/_(bucket|sum|count)$/, ""),
  );
}

/** Replaces the variables in a query, as Grafana does. */
export function fill(expr: string, values: Readonly<Record<string, string>>): string {
  return expr.replaceAll(/\$(\w+)/g, (all, name: string) => values[name] ?? all);
}
