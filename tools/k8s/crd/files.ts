import { dump } from "js-yaml";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { format } from "oxfmt";
import { CRD } from "./definition.ts";
import { referencePage } from "./reference.ts";
import { withSpecDefinitions } from "./values-schema.ts";

const HEADER = "# Generated from src/controller/resource by `npm run generate k8s`. Do not edit.\n";
const VALUES_SCHEMA = "helm/synod/values.schema.json";

const read = (path: string): string => readFileSync(join(import.meta.dirname, "../../..", path), "utf8");

/** The files that follow from the schema of the PaxosCluster, by their path in the repository. */
export async function crdFiles(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ["helm/synod/crds/paxosclusters.yaml", HEADER + dump(CRD, { lineWidth: -1, noRefs: true })],
    await formatted(VALUES_SCHEMA, withSpecDefinitions(read(VALUES_SCHEMA))),
    await formatted("docs/reference/paxoscluster.md", referencePage()),
  ]);
}

async function formatted(path: string, text: string): Promise<[string, string]> {
  const { code, errors } = await format(path, text, JSON.parse(read(".oxfmtrc.json")));
  if (errors[0] !== undefined) throw new Error(`cannot format ${path}: ${errors[0].message}`);
  return [path, code];
}
