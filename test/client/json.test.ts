import { randomUUID } from "node:crypto";
import { parse } from "node:querystring";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import type { Client } from "../../src/index.ts";
import { start } from "./start.ts";

class Money {
  #cents = 250;
  get cents() {
    return this.#cents;
  }
}
class Price extends Money {
  toJSON() {
    return { cents: this.cents };
  }
}
class User {
  name = "Anna";
  email = undefined;
  get initial() {
    return this.name[0];
  }
}

const BAD_VALUE = { code: "SYNOD_ERR_BAD_VALUE", key: "a" };

describe("a write of JSON", () => {
  it.for([
    ["an instance with only private fields", new Money()],
    ["such an instance in a list", { items: [new Money()] }],
    ["an object whose fields are inherited", Object.assign(Object.create({ inherited: 1 }), { own: 2 })],
    ["an object whose fields are symbols", { [Symbol("id")]: 1 }],
    ["an array with a named field", Object.assign([1], { total: 9 })],
  ] as const)("refuses %s", async ([, value]) => {
    const { client } = await start();
    const json = client.json();
    const writes = [
      json.put("a", value),
      json.update("a", () => value),
      json.register("a", value),
      json.transaction({ then: [{ put: "a", value }] }),
    ];
    await Promise.all(writes.map((write) => expect(write).rejects.toThrow("cannot be written as JSON")));
    expect(await client.get("a")).toBeNull();
  });

  it.for([
    ["an instance with public fields", new User(), { name: "Anna" }],
    ["an instance with toJSON", new Price(), { cents: 250 }],
    ["a field that is undefined", { a: undefined }, {}],
    ["a date", new Date(0), "1970-01-01T00:00:00.000Z"],
    ["a match", /(\d)\.(\d)/.exec("v1.2"), ["1.2", "1", "2"]],
    ["a symbol beside the data", { a: 1, [Symbol("kind")]: 2 }, { a: 1 }],
    ["an empty query", parse(""), {}],
    ["an empty object with an empty prototype", Object.create(Object.create(null)), {}],
    ["objects of another context", runInNewContext("({ a: {}, b: [] })"), { a: {}, b: [] }],
  ] as const)("accepts %s, and update returns what get does", async ([, value, stored]) => {
    const json = (await start()).client.json();
    await json.put("a", value);
    expect((await json.get("a"))?.value).toStrictEqual(stored);
    expect((await json.update("b", () => value)).value).toStrictEqual(stored);
  });
});

describe("a read of JSON", () => {
  const reads = (json: Client<unknown>) => [
    json.get("a"),
    json.range("a"),
    json.list("a").next(),
    json.mirror("a"),
    json.update("a", (value) => value),
    json.watch("a", { from: 1 }).revisions().next(),
  ];

  it.for(
    [
      "1234567890123456789",
      "-9007199254740993",
      // A JavaScript number holds 2⁶⁰ exactly, but is printed as 1152921504606847000.
      "1152921504606846976",
      "1234567890123456789.50",
      "9.007199254740993e15",
      "1234567890123456789E3",
      "1e400",
      `1${"0".repeat(200_000)}1`,
      String.raw`["\\", {"\"": [0.5,18446744073709551615]}]`,
    ].map((id) => ({ id })),
  )("refuses to round $id, and says how to read it", async ({ id }) => {
    const { client } = await start();
    for (const stored of [id, `{"id": ${id}, "n": 1}`]) {
      await client.put("a", stored);
      const refusal = { ...BAD_VALUE, message: expect.stringContaining("client.text()") };
      await Promise.all(reads(client.json()).map((read) => expect(read).rejects.toMatchObject(refusal)));
      expect((await client.get("a"))?.value).toBe(stored);
    }
  });

  it.for([
    ["keeps it", z.looseObject({ n: z.number() })],
    ["takes it as a number", z.object({ id: z.number() })],
    ["makes a string of it", z.object({ id: z.coerce.string() })],
    ["makes a bigint of it", z.object({ id: z.coerce.bigint() })],
    ["puts it into a Set", z.object({ id: z.number().transform((id) => new Set([id])) })],
    ["keeps it beside a random default", z.object({ id: z.number(), tag: z.string().default(randomUUID) })],
  ] as const)("refuses such an integer if the schema %s", async ([, schema]) => {
    const { client } = await start();
    await client.put("a", '{"id":1234567890123456789,"n":1}');
    await expect(client.json<unknown>(schema).get("a")).rejects.toMatchObject(BAD_VALUE);
  });

  it("returns the rest if the schema leaves the integer out", async () => {
    const { client } = await start();
    await client.put("a", '{"id":1234567890123456789,"n":1,"rows":[{"id":1e400,"n":2}]}');
    const row = z.object({ n: z.number(), tag: z.string().default(randomUUID) });
    const json = client.json<unknown>(row.extend({ rows: z.array(row) }));
    const tag = expect.any(String);
    expect((await json.get("a"))?.value).toEqual({ n: 1, tag, rows: [{ n: 2, tag }] });
    await expect(json.update("a", (value) => value)).rejects.toMatchObject(BAD_VALUE);
  });

  it("accepts the floating-point numbers of other languages", async () => {
    const { client } = await start();
    await client.put(
      "a",
      "[6.0221407599999999e+23, 0.10000000000000001, 1.123456789012345678, 1000000000000000000000]",
    );
    expect((await client.json().get("a"))?.value).toEqual([6.02214076e23, 0.1, 1.1234567890123457, 1e21]);
  });
});

describe("an update of JSON", () => {
  describe.each([
    { name: "without a schema", format: (client: Client): Client<unknown> => client.json() },
    { name: "with a schema", format: (client: Client): Client<unknown> => client.json(z.looseObject({})) },
  ])("$name", ({ format }) => {
    const raise = (client: Client) => format(client).update("a", (value) => ({ ...(value as object), retries: 1 }));

    it.for(["1.123456789012345678", "0.10000000000000001", "12345678901234567890e-010", "1e-400", "4.9e-324"])(
      "refuses to lose a digit of %s",
      async (balance) => {
        const { client } = await start();
        const stored = `{"balance":${balance},"retries":0}`;
        await client.put("a", stored);
        const message = expect.stringContaining("as strings");
        await expect(raise(client)).rejects.toMatchObject({ ...BAD_VALUE, message });
        expect((await client.get("a"))?.value).toBe(stored);
      },
    );

    it("accepts other spellings of a number, digits in strings, and all JSON that the client can write", async () => {
      const { client } = await start();
      const spellings = "[0.10, 1.0, -0, 0.000, 1E+007, 100e-2, 19.990000000000000000, 1000000000000000000000]";
      const strings = String.raw`{"1234567890123456789": "\" 1234567890123456789"}`;
      const numbers = await fc.sample(fc.double({ noNaN: true, noDefaultInfinity: true }), { numRuns: 1_000 });
      const written = [
        2 ** 53,
        2 ** 60,
        -1e20,
        1e21,
        '"'.repeat(700_000),
        numbers,
        await fc.sample(fc.jsonValue(), { numRuns: 100 }),
      ];
      for (const id of [spellings, strings, JSON.stringify(written)]) {
        await client.put("a", `{"id":${id}}`);
        expect((await raise(client)).value).toHaveProperty("retries", 1);
      }
    });
  });

  it.for([
    ["turns seconds into milliseconds", z.number().transform((seconds) => seconds * 1_000), 5_000],
    ["turns milliseconds into seconds", z.number().transform((ms) => Math.round(ms / 1_000)), 5_000],
    ["replaces an invalid list", z.array(z.number()).catch([]), [1, 2, "3"]],
    ["rounds a number", z.number().transform((ms) => Math.floor(ms / 1_000)), 5],
    ["shortens a list", z.array(z.number()).transform((all) => all.slice(-1)), [1, 2]],
    ["drops a field of the result", z.object({ n: z.number() }), { n: 1, extra: 2 }],
  ] as const)("is refused if the schema %s", async ([, schema, result]) => {
    const { client } = await start();
    await expect(client.json<unknown>(schema).update("a", () => result)).rejects.toMatchObject(BAD_VALUE);
    expect(await client.get("a")).toBeNull();
  });

  const retry = z.object({ max: z.number().default(3), delayMs: z.number().optional() });

  it.for([
    ["has a default in another order", retry.default({ delayMs: 9, max: 1 }), undefined, { max: 1, delayMs: 9 }],
    ["has defaults within a default", retry.default({} as never), undefined, { max: 3 }],
  ] as const)("works, twice, if the schema %s", async ([, field, given, stored]) => {
    const json = (await start()).client.json<object>(z.object({ field }));
    await json.update("a", () => ({ field: given }));
    expect((await json.update("a", (old = {}) => old)).value).toEqual({ field: stored });
  });

  it("works on a value that put has stored with spaces, if the schema trims", async () => {
    const json = (await start()).client.json(z.string().trim());
    await json.put("a", " Anna ");
    expect((await json.update("a", (name) => `${name}!`)).value).toBe("Anna!");
  });

  it("returns what get does, again and again, if the schema trims, coerces and adds defaults", async () => {
    const { client } = await start();
    const json = client.json<object>(
      z.object({ name: z.string().trim(), at: z.coerce.date(), id: z.string().default(randomUUID) }),
    );
    for (const name of ["Anna", "Ben"]) {
      const { value } = await json.update("a", (old) => ({ ...old, name: ` ${name} `, at: new Date(5) }));
      expect(value).toEqual({ name, at: new Date(5), id: expect.any(String) });
      expect((await json.get("a"))?.value).toEqual(value);
    }
  });
});
