import { expect, it } from "vitest";
import { METHODS } from "../../../src/etcd/router.ts";
import { fromJson } from "../../../src/etcd/port/json.ts";
import { Code } from "../../../src/net/grpc/call.ts";
import { finish } from "../../../src/store/steps.ts";
import { type GatewayBody, MALFORMED, WELL_FORMED } from "./gateway-bodies.ts";

function read({ path, body }: GatewayBody): void {
  const method = METHODS.find(({ gatewayPath }) => gatewayPath === path);
  if (method === undefined) throw new Error(`the gateway has no path ${path}`);
  const outcome = finish(fromJson(method.request, body));
  if (outcome instanceof Error) throw outcome;
}

const TWO_WATCH_REQUESTS = { path: "watch", body: '{"create_request":{"key":"YQ=="},"cancel_request":{}}' };

it.each([...MALFORMED, TWO_WATCH_REQUESTS])("the gateway refuses $body", (request) => {
  expect(() => read(request)).toThrow(expect.objectContaining({ code: Code.invalidArgument }));
});

it.each(WELL_FORMED)("the gateway reads $body", read);

it("unlike etcd, the gateway refuses an unknown field that is given twice", () => {
  expect(() => read({ path: "kv/range", body: '{"key":"YQ==","value":1,"value":2}' })).toThrow('"value" twice');
});

it("the gateway does not drop a condition whose name JSON.parse mistakes for an earlier name", () => {
  const { request } = METHODS.find(({ gatewayPath }) => gatewayPath === "kv/txn") as (typeof METHODS)[number];
  const convert = (name: string): unknown => finish(fromJson(request, `{"x":0,"${name}":[{"key":"YQ=="}]}`));
  const earlier = JSON.parse('{"x":0,"comp\\\\u0":[]}') as object;
  const outcome = convert("comp\\u0061re");
  expect(Object.keys(earlier)).toEqual(["x", "comp\\u0"]);
  expect(outcome).toEqual(
    outcome instanceof Error ? expect.objectContaining({ code: Code.invalidArgument }) : convert("compare"),
  );
});
