import { inspect } from "node:util";
import { runInNewContext } from "node:vm";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { decode, Decoder, encode } from "../../../src/replica/state/encoding.ts";
import { copy, weigh } from "../../../src/replica/state/plain-data.ts";
import { State } from "../../../src/replica/state/state.ts";

/** It shows the order of keys, which `toEqual` ignores. */
const show = (value: unknown): string =>
  inspect(value, { depth: null, maxArrayLength: null, breakLength: Infinity, compact: true });
const whole = (state: State): unknown => state.read((draft) => draft);
const change = <T>(state: State, edit: (draft: T) => unknown): unknown =>
  state.change(edit as (draft: unknown) => unknown, (result) => copy(result, []));

function decodeAll(pieces: Iterable<Uint8Array>, decoder = new Decoder()): Decoder {
  for (const piece of pieces) decoder.read(new ByteReader(piece));
  return decoder;
}

const key = fc.constantFrom("b", "a", "c", "7", "2", "length");
const { value, container } = fc.letrec<{ value: unknown; container: unknown }>((tie) => {
  const entries = fc.array(fc.tuple(key, tie("value")), { maxLength: 4 });
  const leaf = fc.oneof(
    fc.constantFrom(undefined, null, true, false, NaN, -0, 2 ** 32, "\ud800", "\ufeffé"),
    fc.integer(),
    fc.double(),
    fc.bigInt(),
    fc.string(),
    fc.date(),
    fc.uint8Array(),
  );
  return {
    value: fc.oneof({ maxDepth: 3 }, leaf, tie("container")),
    container: fc.oneof(
      entries.map((each) => Object.fromEntries(each)),
      entries.map((each) => new Map(each)),
      fc.array(key).map((each) => new Set(each)),
      fc.array(tie("value"), { maxLength: 5 }),
    ),
  };
});
const step = fc.record({ path: fc.array(fc.nat(5), { maxLength: 2 }), pick: fc.nat(), key, other: key, value });

/** Does the same to a draft and to ordinary data. */
function run(
  root: unknown,
  { path, pick, key, other, value: given }: typeof step extends fc.Arbitrary<infer S> ? S : never,
): string {
  let found = root as object;
  for (const index of path) {
    const inner = (found instanceof Map ? [...found.values()] : Object.values(found)).filter(
      (each) => each instanceof Object,
    );
    found = inner[index % inner.length] ?? found;
  }
  const [node, value] = [found, structuredClone(given)];
  const one = (...edits: (() => unknown)[]): string => show(copy(edits[pick % edits.length]?.(), []));
  if (node instanceof Date) return one(() => node.setTime(pick));
  if (node instanceof Uint8Array) return one(() => node.fill(pick));
  if (node instanceof Set)
    return one(
      () => node.add(key),
      () => node.delete(key),
      () => [node.size, node.has(key), ...node.entries()],
    );
  if (node instanceof Map)
    return one(
      () => node.set(key, value),
      () => node.delete(key),
      () => node.clear(),
      () => node.set(key, node.get(other)),
      () => [node.delete(key), node.set(key, value), node.size],
      () => node.forEach((_, each) => (each === key ? node.delete(other) : node.set(key, 1))),
    );
  if (Array.isArray(node))
    return one(
      () => node.push(value),
      () => node.pop(),
      () => node.shift(),
      () => node.unshift(value),
      () => node.reverse(),
      () => node.splice(1, 2, value),
      () => node.push(node[0]),
      () => (node.length >>= 1),
      () => [Object.keys(node), node.concat(node)],
    );
  const fields = node as Record<string, unknown>;
  return one(
    () => (fields[key] = value),
    () => delete fields[key],
    () => (fields[key] = { inner: fields[other] }),
    () => (fields[key] = fields[other]),
    () => [key in fields, Object.keys(fields), { ...fields }],
  );
}

describe("a state", () => {
  it("behaves like ordinary data, forgets failed commands, and keeps its frozen views", () => {
    const commands = fc.array(fc.tuple(fc.array(step), fc.boolean()));
    const property = fc.property(container, commands, (initial, commands) => {
      const state = new State(copy(initial, []));
      let model = copy(initial, []);
      const views = commands.map(([steps, fails]) => {
        const view = [state.freeze(), show(model), state.weight] as const;
        const edit = (root: unknown): string[] => steps.map((each) => run(root, each));
        if (fails) expect(() => change(state, (draft) => [edit(draft), Symbol()])).toThrow("not plain data");
        else expect([state.read(edit), change(state, edit)]).toEqual(Array(2).fill(edit(model)));
        model = copy(model, []);
        expect([show(whole(state)), state.weight]).toEqual([show(model), weigh(model)]);
        return view;
      });
      for (const [view, ...expected] of views) {
        const { values, weight } = decodeAll(view.pieces());
        expect([show(values[0]), weight]).toEqual(expected);
        expect(show(view.draft())).toBe(expected[0]);
      }
    });
    fc.assert(property, { numRuns: 100 });
  });

  it("encodes a large state in small steps, while commands change it", () => {
    const players = new Map(Array.from({ length: 10_000 }, (_, id) => [id, { score: id }]));
    const state = new State(copy(players, []));
    const decoder = new Decoder();
    let id = players.size;
    for (const piece of state.freeze().pieces()) {
      expect(piece.length).toBeLessThan(33_000);
      decodeAll([piece], decoder);
      change(state, (draft: typeof players) => [
        draft.delete(--id),
        Object.assign(draft.get(--id) ?? {}, { score: 0 }),
      ]);
    }
    expect(show(decoder.values)).toBe(show([players]));
  });

  it("shares nothing with other places, results, queries or drafts that were kept", () => {
    const state = new State({});
    const shared = { list: [1], bytes: new Uint8Array(1), date: new Date(0) };
    const expected = structuredClone(shared);
    type Data = Record<"a" | "b", typeof shared>;
    const spoil = ({ list, bytes, date }: typeof shared): unknown => [list.push(2), bytes.fill(2), date.setTime(2)];
    change(state, (draft: Data) => (draft.a = draft.b = shared));
    let kept = shared;
    spoil(change(state, (draft: Data) => (kept = draft.a)) as typeof shared);
    [shared, kept, (whole(state) as Data).a].forEach(spoil);
    state.read((draft) => spoil((draft as Data).a));
    change(state, (draft: Data) => spoil(draft.b));
    expect(whole(state)).toEqual({ a: expected, b: shared });
  });

  it("prints a draft, and has the newer methods of Map and Set", () => {
    const state = new State({ map: new Map(), set: new Set([1]) });
    const script = `s.map.getOrInsert(1, []).push(2); s.map.getOrInsertComputed(3, (key) => key);
      s.set = s.set.union(new Set([2]).union(s.set)); s.keys = s.map.keys().toArray(); s`;
    expect(change(state, (s) => show(runInNewContext(script, { s })))).toBe(
      show({
        map: new Map<number, unknown>([
          [1, [2]],
          [3, 3],
        ]),
        set: new Set([1, 2]),
        keys: [1, 3],
      }),
    );
  });

  it("treats __proto__ as an ordinary key, and keeps an object without a prototype", () => {
    const state = new State({ bare: Object.create(null) });
    change(state, (draft: Record<string, unknown>) => (draft["__proto__"] = { admin: true }));
    expect(show(decodeAll(state.freeze().pieces()).values[0])).toBe(
      "{ bare: [Object: null prototype] {}, ['__proto__']: { admin: true } }",
    );
  });
});

describe("the encoding", () => {
  it("returns what it was given", () => {
    fc.assert(fc.property(value, (each) => show(decode(new ByteReader(encode(each, "it")))) === show(each)));
  });

  it("has fixed bytes, also for values of another realm", () => {
    const sample = runInNewContext(
      `({ b: [1, -0, NaN, , null, true], a: new Map([[2n, new Set("é")]]), c: [new Date(3), new Uint8Array(1)] })`,
    );
    expect(Buffer.from(encode(sample, "it")).toString("hex")).toMatchInlineSnapshot(
      `"000300000007010000006202060000000501000000060000008000000000100c0d0f070100000061030100000009010000003204010000000702000000c3a907010000006302020000000b05030000000a0100000000"`,
    );
  });
});
