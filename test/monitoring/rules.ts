import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadYaml } from "@kubernetes/client-node";

export const RULES_DIRECTORY = join(import.meta.dirname, "../../helm/synod/files/rules");

export interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

type Rule = Alert | { readonly record: string; readonly expr: string };

interface RuleFile {
  readonly groups: readonly { readonly name: string; readonly rules: readonly Rule[] }[];
}

export const RULE_FILES: readonly string[] = readdirSync(RULES_DIRECTORY)
  .filter((name) => name.endsWith(".yaml"))
  .sort();

/** The alerts and the recording rules. */
export function readRules(file: string): Rule[] {
  return loadYaml<RuleFile>(readFileSync(join(RULES_DIRECTORY, file), "utf8")).groups.flatMap(({ rules }) => rules);
}

export const readAlerts = (file: string): Alert[] => readRules(file).filter((rule) => "alert" in rule);
