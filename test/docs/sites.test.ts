import { expect, it } from "vitest";
import { grep } from "../support/repository-files.ts";

/** Open a site in a browser before you add it. The API group `synod.dev` is only a name. */
const REAL = new Set([
  "github.com",
  "json-schema.org",
  "kind.sigs.k8s.io",
  "registry.npmjs.org",
  "www.apache.org",
  "www.w3.org",
]);
/** Names that are reserved for examples, or that exist only inside a cluster. */
const RESERVED = /(^|\.)(example\.com|example|test|invalid|svc|local)$/;

it("no file links to a site that is not known to exist", () => {
  const found = grep(/https?:\/\/[a-z0-9.-]+\.[a-z]{2,}/gi).filter(
    (line) => !/package-lock\.json:|^tools\/bundle\/notices/.test(line),
  );
  expect(found).not.toEqual([]);
  const isKnown = (host = ""): boolean => REAL.has(host) || RESERVED.test(host);
  expect(found.filter((line) => !isKnown(line.split("//")[1]))).toEqual([]);
});
