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
