import { deepStrictEqual } from "node:assert";
import { inspect, isDeepStrictEqual } from "node:util";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteReader } from "../../../src/base/codec/byte-reader.ts";
import { applyCommand, resultOf } from "../../../src/replica/apply.ts";
import { clone } from "../../../src/replica/machine.ts";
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

const key = fc.constantFrom("b", "a", "c", "7", "2", "length", "then", "prototype", "constructor", "toString");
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
const route = fc.array(fc.nat(5), { maxLength: 3 });
const step = fc.record({
  path: route,
  from: route,
  source: fc.nat(7),
  pick: fc.noBias(fc.nat()),
  key,
  other: key,
  value,
});

const entriesOf = (node: object): [unknown, object][] =>
  (node instanceof Map ? [...node] : Object.entries(node)).filter(([, each]) => each instanceof Object);
/** Its objects, once for each place. A cycle ends at its first repetition. */
const objectsOf = (node: object, above: object[] = []): object[] =>
  above.includes(node) ? [node] : [node, ...entriesOf(node).flatMap(([, each]) => objectsOf(each, [...above, node]))];

/** Finds an object, and a way to take it out. It reads nothing else, because a draft treats unread values apart. */
function follow(root: object, path: number[]): [found: object, detach: () => unknown] {
  let [found, detach] = [root, (): unknown => 0];
  for (const index of path) {
    const node = found;
    const keys = node instanceof Map ? [...node.keys()] : Reflect.ownKeys(node);
    const key = keys[index % keys.length];
    const inner: unknown = node instanceof Map ? node.get(key) : Reflect.get(node, key);
    if (typeof inner !== "object" || inner === null) continue;
    found = inner;
    detach = () =>
      node instanceof Map
        ? node.delete(key)
        : Array.isArray(node)
          ? node.splice(key, 1)
          : Reflect.deleteProperty(node, key);
  }
  return [found, detach];
}

/** A step fails if it shows a cycle or an inherited function. */
function attempt(look: () => string): unknown {
  try {
    return look();
  } catch (error) {
    return (error as { code?: string }).code;
  }
}

function compare(node: object, other: unknown): unknown[] {
  const [plain] = copy([node, other], []);
  const json = JSON.stringify(node, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));
  const facts = [show(node), json, Array.isArray(node), node === other];
  if (objectsOf([node, other]).some((each) => each instanceof Map || each instanceof Set)) return facts;
  return [...facts, isDeepStrictEqual(node, plain), isDeepStrictEqual(plain, node), isDeepStrictEqual(node, other)];
}

/** Does the same to a draft and to ordinary data. */
function run(
  root: unknown,
  { path, from, source, pick, key, other, value: given }: typeof step extends fc.Arbitrary<infer S> ? S : never,
): string {
  const [[node], [old, detach]] = [follow(root as object, path), follow(root as object, from)];
  const sources = [
    () => old,
    () => (detach(), old),
    () => (detach(), [{ old }]),
    () => (detach(), entriesOf(old).map(([, each]) => each)),
  ];
  const value = (old === root ? undefined : sources[source]?.()) ?? structuredClone(given);
  const one = (...edits: (() => unknown)[]): string => {
    const result = (edits[pick % (edits.length + 1)] ?? (() => compare(node, value)))();
    return result === node || result === value ? "unread" : show(copy(result, []));
  };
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
      () => {
        const keys = node.keys();
        const [first] = keys;
        return [first, ...keys];
      },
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
      () => node.splice((pick % 11) - 5, (pick % 7) - 2, ...[value, 1].slice(pick % 3)),
      () => node.splice((pick % 11) - 5),
      () => node.sort((a, b) => (typeof a).length - (typeof b).length),
      () => node.filter((_, index, all) => (index === 1 ? all.pop() : index)),
      () => [node.indexOf(value), node.includes(node.at(-1)), key in node, typeof Reflect.get(node, key)],
      () => node.fill(value, -2),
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
  it("behaves like ordinary data or refuses a command, and keeps its frozen views", async () => {
    const commands = fc.array(fc.tuple(fc.array(step, { maxLength: 6 }), fc.nat(4)));
    const property = fc.property(fc.tuple(container, container, container), commands, (initial, commands) => {
      const state = new State(copy(initial, []));
      let model = copy(initial, []);
      const views = commands.map(([steps, luck]) => {
        const view = [state.freeze(), show(model), state.weight] as const;
        const edit = (root: unknown): unknown[] => steps.map((each) => attempt(() => run(root, each)));
        const next = copy(model, []);
        const [results, objects] = [edit(next), objectsOf(next)];
        const isTree = new Set(objects).size === objects.length && !objects.some((each) => typeof each === "function");
        const { values, weight } = decodeAll(state.pieces());
        if (isTree && luck > 0) model = next;
        for (const each of [state, new State(values[0], weight)]) {
          expect(each.read(edit)).toEqual(results);
          if (luck === 0) expect(() => change(each, (draft) => [edit(draft), Symbol()])).toThrow("not plain data");
          else if (isTree) expect(change(each, edit)).toEqual(results);
          else expect(() => change(each, edit)).toThrow(/the same object|type Function/);
          expect([show(whole(each)), each.weight]).toEqual([show(model), weigh(model)]);
        }
        return view;
      });
      for (const [view, ...expected] of views) {
        const { values, weight } = decodeAll(view.pieces());
        expect([show(values[0]), weight]).toEqual(expected);
        expect(show(view.draft())).toBe(expected[0]);
      }
    });
    await fc.assert(property, { numRuns: 200 });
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
    for (const name of ["a", "b"] as const) change(state, (draft: Data) => (draft[name] = shared));
    let kept = shared;
    spoil(change(state, (draft: Data) => (kept = draft.a)) as typeof shared);
    [shared, kept, (whole(state) as Data).a].forEach(spoil);
    state.read((draft) => spoil((draft as Data).a));
    change(state, (draft: Data) => spoil(draft.b));
    expect(whole(state)).toEqual({ a: expected, b: shared });
  });

  it.for([new Map(), new Set()])("refuses a field on a new %o", (collection) => {
    const store = (draft: { a: object }): void => void (draft.a = Object.assign(collection, { key: 1 }));
    expect(() => change(new State({}), store)).toThrow("state.a is a Map or Set with a field");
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

  const sample = (): State =>
    new State({
      a: { in: {} },
      list: [{}, {}, {}],
      map: new Map([[1, {}]]),
      date: new Date(0),
      bytes: new Uint8Array(1),
    });
  const script =
    (text: string) =>
    (s: unknown): unknown =>
      runInNewContext(text, { s, clone });

  it.each([
    ["s.list.push(s.map.get(1))", "list.3", "map.1"],
    ["s.list.unshift(s.list[2])", "list.3", "list.0"],
    ["s.list.shift(); s.b = s.list[0]", "list.0", "b"],
    ["s.b = s.c = {}", "c", "b"],
    ["s.b = Array(2).fill({})", "b.0", "b.1"],
    ["s.b = s.date", "date", "b"],
    ["s.b = s.bytes", "bytes", "b"],
    ["s.b = s.c = new Date(0)", "c", "b"],
    ["s.b = { ...s.a }", "a.in", "b.in"],
    ["s.b = new Map(s.map)", "map.1", "b.1"],
    ["s.b = s.a; s.c = s.a.in; delete s.a", "b.in", "c"],
  ])("names both places of a shared object: %s", (text, first, second) => {
    expect(() => change(sample(), script(text))).toThrow(`state.${first} and state.${second} are the same object`);
  });

  it.each([
    "s",
    "s.a",
    "{ ...s.a }",
    "s.list",
    "s.map",
    "s.date",
    "s.bytes",
    "s.c = new Date(0)",
    "s.c = new Set([1])",
  ])("accepts the clone that its error advises, for %s", (part) => {
    const state = sample();
    expect(() => change(state, script(`void (s.b = ${part})`))).toThrow("clone(value)");
    const original = change(sample(), script(`(${part})`));
    change(state, script(`s.b = clone(${part})`));
    expect(state.read(script("s.b"))).toEqual(original);
  });

  it("gives a clone the command's earlier changes, and none of its later ones", () => {
    const text = "s.a.in.n = 1; s.b = Object.freeze(clone(s.a)); s.a.in.n = 2; [s.a, s.b]";
    expect(change(sample(), script(text))).toEqual([{ in: { n: 2 } }, { in: { n: 1 } }]);
  });

  it("lets a result share an object, and a command until it returns", () => {
    const text = "s.b = s.a; s.a.in = 1; delete s.a; [s.b, s.b]";
    expect(change(sample(), script(text))).toEqual([{ in: 1 }, { in: 1 }]);
  });

  it.each(["splice(5, 1)", "splice(-2, 1)", "unshift(1)", "reverse()", "sort(() => -1)", "filter((_, at) => at)"])(
    "moves values without a copy: %s",
    (call) => {
      const list = Array.from({ length: 300 }, (_, id) => ({ id }));
      const [root, plain] = [{ list: [...list] }, { list }];
      const edit = script(`const got = s.list.${call}; s.list = got.length > 1 ? got : s.list`);
      change(new State(root), edit);
      edit(plain);
      expect(root.list.map((each) => plain.list.indexOf(each))).toEqual([...plain.list.keys()]);
    },
  );

  it.each(["s.a = [s.a]", "s.a = { m: s.a }", "s.a = new Map([[1, s.a]])"])(
    "limits the depth of what moves: %s",
    (text) => {
      const [state, edit] = [sample(), Function("s", text) as () => void];
      for (let levels = 3; levels < 100; levels++) change(state, edit);
      expect(() => change(state, edit)).toThrow("more than 100 levels");
      expect(weigh(whole(state))).toBe(state.weight);
    },
  );

  it.each([new Map([[1, [2]]]), new Set([1])])(
    "refuses Node's comparisons of %o, which would miss its entries",
    (it) => {
      change(new State(copy([it, it], [])), ([first, second]: [never, never]) => {
        for (const [a, b] of [
          [first, it],
          [it, first],
          [first, second],
        ])
          expect(() => isDeepStrictEqual(a, b)).toThrow("Pass new Map(it)");
        deepStrictEqual(it instanceof Map ? new Map(first) : new Set(first), it);
      });
    },
  );

  it("gives a query the same record, whatever size it once had", () => {
    const state = new State([{ ...Array(17).fill(0) }]);
    const cloneFirst = (draft: unknown): unknown => structuredClone((draft as unknown[])[0]);
    expect(() => state.read(cloneFirst)).toThrow("cloned");
    change(state, script("delete s[0][0]"));
    expect(state.read(cloneFirst)).toEqual(new State(whole(state)).read(cloneFirst));
  });

  it("keeps an assignment to an heir out of the state", () => {
    const text = "const heir = Object.create(s.a); heir.in = 1; [heir.in, s.a]";
    expect(change(sample(), script(text))).toEqual([1, { in: {} }]);
  });

  it("keeps __proto__ as an own key, and an object without a prototype", () => {
    const state = new State({ bare: Object.create(null), ["__proto__"]: 0 });
    change(state, script("s.__proto__ = { admin: true }"));
    expect(() => change(sample(), script("s.__proto__ = {}"))).toThrow("Setting __proto__");
    expect(() => change(sample(), script("(s.b = {}).__proto__ = []"))).toThrow("not plain data");
    expect(show(decodeAll(state.freeze().pieces()).values[0])).toBe(
      "{ bare: [Object: null prototype] {}, ['__proto__']: { admin: true } }",
    );
  });
});

describe("the encoding", () => {
  it("returns what it was given", async () => {
    await fc.assert(fc.property(value, (each) => show(decode(new ByteReader(encode(each, "it")))) === show(each)));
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

it("names clone when structuredClone fails on a part of the state", () => {
  const machine = { initial: {}, apply: (state: unknown) => structuredClone(state) };
  expect(() => resultOf(applyCommand(machine, new State({}), null, {} as never))).toThrow("use clone(value)");
});
