import { expect, it, onTestFinished } from "vitest";
import { connectRaw } from "../../../src/cli/connect.ts";
import { sendTransaction } from "../../../src/cli/kv/transaction.ts";
import { SynodClient } from "../../../src/index.ts";
import { startApi } from "../../server/http/fixture.ts";

const GUARD = { key: "lock", token: 1 };
const THEN = [{ put: "a", value: "v" }];

/** Each field of `valid` once misspelled, once null, and once undefined. JSON would leave the undefined one out. */
function spoiled(valid: object, { inJson = false } = {}): never[] {
  return Object.entries(valid).flatMap(([name, value]) => {
    const others = Object.fromEntries(Object.entries(valid).filter(([other]) => other !== name));
    const wrong = [{ [name.slice(1)]: value }, { [name]: null }, ...(inJson ? [] : [{ [name]: undefined }])];
    return wrong.map((field) => ({ ...others, ...field }) as never);
  });
}

function transactions(options: { inJson?: boolean } = {}): object[] {
  const condition = { key: "a", modRevision: 1 };
  const guards = [
    ...spoiled({ guard: GUARD, if: [condition] }, options),
    ...spoiled(GUARD, options).map((guard) => ({ guard })),
    ...spoiled(condition, options).map((each) => ({ if: [each] })),
    ...spoiled({ less: 1 }, options).map((version) => ({ if: [{ key: "a", version }] })),
  ];
  const nested = spoiled({ if: [condition], then: THEN }, options).map((transaction) => ({ then: [{ transaction }] }));
  return [...guards.map((each) => ({ ...each, then: THEN })), ...nested];
}

it("a misspelled, null or undefined guard is refused on every path, and nothing reaches the member", async () => {
  const { url, endpoint, service } = await startApi();
  const client = new SynodClient({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  const http = async (method: string, path: string, body?: object): Promise<void> => {
    throw await (await fetch(url + path, { method, body: JSON.stringify(body) })).json();
  };
  const queries = [{ prevRevision: 1 }, { lockKey: "lock", fencingToken: 1 }]
    .flatMap((valid) => spoiled(valid))
    .map((query) => new URLSearchParams(query).toString())
    // In a URL, these words are the names of keys.
    .filter((query) => !/lockKey=(null|undefined)/.test(query));
  const options = spoiled({ prevRevision: 1 });
  await using raw = connectRaw(endpoint);
  const paths: Record<string, readonly [readonly unknown[], (input: never) => unknown]> = {
    "POST /v1/transactions": [transactions({ inJson: true }), (body) => http("POST", "/v1/transactions", body)],
    "PUT /v1/kv": [queries, (query) => http("PUT", `/v1/kv/a?${query}`)],
    "DELETE /v1/kv": [queries, (query) => http("DELETE", `/v1/kv/a?${query}`)],
    "synod kv txn": [transactions(), (request) => sendTransaction(raw, request, {})],
    "client.transaction": [transactions(), (request) => client.transaction(request)],
    "client.put": [options, (given) => client.put("a", "v", given)],
    "client.delete": [options, (given) => client.delete("a", given)],
    "client.fenced": [[...spoiled(GUARD), null, undefined], (guard) => client.fenced(guard).put("a", "v")],
  };
  for (const [path, [inputs, send]] of Object.entries(paths)) {
    for (const input of inputs) {
      const outcome = (async () => send(input as never))();
      await expect(outcome, `${path} ${JSON.stringify(input)}`).rejects.toMatchObject({
        code: "SYNOD_ERR_BAD_REQUEST",
      });
    }
  }
  expect(service.requests).toBe(0);
});
