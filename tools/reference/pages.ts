import type { Service } from "../../src/api/service.ts";
import { openApiDocument } from "../../src/server/http/openapi/document.ts";
import { createApi, type ApiOptions } from "../../src/server/http/server.ts";
import { cliReference } from "./cli.ts";
import { clientReference } from "./client-reference.ts";
import { errorsReference } from "./errors.ts";
import { etcdOptionsReference } from "./etcd-options.ts";
import { formatted } from "./format.ts";
import { valuesReference } from "./helm-values.ts";
import { routesReference } from "./http-routes.ts";
import { metricsReference } from "./metrics.ts";

async function openApi(): Promise<string> {
  // This server never listens, so nothing calls its member.
  const api = createApi({} as Service, {} as ApiOptions);
  await api.close();
  return formatted("openapi.json", JSON.stringify(openApiDocument(api.routes)));
}

/** The files that `npm run generate reference` writes. */
export const PAGES = {
  "docs/openapi.json": openApi,
  "docs/reference/client-reference.md": clientReference,
  "docs/reference/cli.md": cliReference,
  "docs/reference/errors.md": errorsReference,
  "docs/reference/etcd-options.md": etcdOptionsReference,
  "docs/reference/helm-values.md": valuesReference,
  "docs/reference/http-api.md": async () => routesReference(JSON.parse(await openApi())),
  "docs/reference/metrics.md": metricsReference,
};
