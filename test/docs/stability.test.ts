import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import document from "../../docs/openapi.json" with { type: "json" };
import { ROOT } from "../harness/paths.ts";

const read = (page: string): string => readFileSync(join(ROOT, "docs/reference", page), "utf8");
const routesIn = (text: string): string[] => text.match(/\/v1\/[\w/-]+/g) ?? [];

const INTERNAL = Object.entries(document.paths)
  .filter(([, methods]) => Object.values(methods).some((operation) => "x-internal" in operation))
  .map(([path]) => path);

it("the page on stability lists the routes that OpenAPI marks as internal", () => {
  const [section = ""] = /^## Internal.*?^##/ms.exec(read("stability.md")) ?? [];
  expect(routesIn(section)).toEqual(INTERNAL);
});

it.each(["http-api.md", "client-reference.md", "errors.md"])("%s shows no internal route", (page) => {
  expect(routesIn(read(page)).filter((path) => INTERNAL.includes(path))).toEqual([]);
});
