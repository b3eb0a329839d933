import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv } from "ajv";
import { load } from "js-yaml";
import openApi from "../../../docs/openapi.json" with { type: "json" };
import values from "../../../helm/synod/values.schema.json" with { type: "json" };
import { parseAccessFile } from "../../../src/security/access/access-file.ts";
import { ROOT } from "../../harness/paths.ts";

/** A snippet shows only some fields, but each of them must exist. */
const crd = JSON.parse(
  JSON.stringify(load(readFileSync(join(ROOT, "helm/synod/crds/paxosclusters.yaml"), "utf8"))),
  (_name, part) => (part?.properties === undefined ? part : { ...part, required: [], additionalProperties: false }),
);
const SPEC = crd.spec.versions[0].schema.openAPIV3Schema.properties.spec;
const ajv = new Ajv({ strict: false, validateFormats: false, unicodeRegExp: false }).addSchema(openApi, "api");

/** The first field of each document that synod has no schema for. Only its syntax is checked. */
const WITHOUT_SCHEMA: Readonly<Record<string, string>> = {
  0: "Prometheus' scrape jobs, or a JSON patch",
  externalEtcd: "the charts of APISIX and Milvus",
  scope: "Patroni",
  deployment: "APISIX",
  volumes: "a pod",
  dependencies: "a parent chart",
  resources: "Kustomize",
  name: "the status of `synod elect`",
};

function validate(schema: object, data: unknown): void {
  if (!ajv.validate(schema, data)) throw new Error(`${ajv.errorsText()}: ${JSON.stringify(ajv.errors?.[0]?.params)}`);
}

/** Recognizes a YAML or JSON document by its fields, and throws if its schema refuses it. */
export function checkData(data: object): void {
  const [first = ""] = Object.keys(data);
  if ("spec" in data) validate(SPEC, data.spec);
  else if ("kind" in data && data.kind === "ClusterConfiguration") return;
  else if ("code" in data) validate({ $ref: "api#/components/schemas/ErrorBody" }, data);
  else if ("changes" in data) validate({ $ref: "api#/components/schemas/Changes" }, data);
  else if ("rules" in data) parseAccessFile(JSON.stringify(data).replaceAll("THE HASH", "0".repeat(64)));
  else if (first in values.properties) validate(values, data);
  else if (!(first in WITHOUT_SCHEMA)) validate(SPEC, data);
}
