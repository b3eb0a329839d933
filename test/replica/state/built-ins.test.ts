import { expect, it } from "vitest";
import { OneLog } from "../one-log.ts";

type Nested = { [key: string]: Nested };

const values = (): object => ({
  object: {},
  array: [],
  map: new Map(),
  set: new Set(),
  date: new Date(0),
  bytes: new Uint8Array(1),
  text: "",
  number: 1,
});
const PATHS = [
  "constructor.keys",
  "constructor.is",
  "constructor.keys.x",
  "constructor.prototype.has",
  "constructor.__proto__.call",
  "__proto__.x",
  "__proto__.0",
  "__proto__.get",
  "__proto__.value",
  "__proto__.return",
  "__proto__.forEach",
  "__proto__.__proto__",
  "toString.call",
  "toString.name",
  "valueOf.__proto__",
  "hasOwnProperty.call",
  "prototype.x",
  "length.x",
  "then.x",
  "at.call",
  "has.call",
  "getTime.x",
  "buffer.slice.x",
].map((path) => path.split("."));

function write(root: unknown, path: string[], deletes = false): void {
  const [node, last] = [path.slice(0, -1).reduce((at, key) => (at[key] ??= {}), root as Nested), path.at(-1) as string];
  if (deletes) delete node[last];
  else node[last] = {};
}

/** Follows a path from new values, as any other code of the program could. */
const find = (path: string[]): unknown => path.reduce((at, key) => at?.[key], values() as Nested | undefined);

it.each<[string, (state: Nested, input: { path: string[]; own: object }) => void]>([
  ["a draft", (state, { path }) => write(state, path)],
  ["a value that the command has stored", (state, { path }) => write((state["new"] ??= values() as Nested), path)],
  ["a local value", (_, { path }) => write(values(), path)],
  ["the input", (_, { path, own }) => write(own, path)],
  ["a deletion", (_, { path }) => write(values(), path, true)],
])("no inherited name changes a built-in through %s, in a command or a query", async (_, apply) => {
  for (const path of Object.keys(values()).flatMap((kind) => PATHS.map((rest) => [kind, ...rest]))) {
    const { calls } = new OneLog({ initial: values(), apply, queries: { apply } });
    const [before, input] = [find(path), { path, own: values() }];
    await Promise.allSettled([calls.execute(input), (calls.query as { apply: Function }).apply(input)]);
    expect(find(path) === before, String(path)).toBe(true);
  }
});

const initial = { value: "constructor", record: { constructor: 1 }, set: new Set(["constructor"]) };

it.each<[string, unknown, (state: typeof initial, input: never) => unknown]>([
  ["a part of a text", "a Constructor", (_, text: string) => text.slice(2).toLowerCase()],
  ["a key of the input", { constructor: 1 }, (_, input) => Object.keys(input)[0]],
  ["a Map of the input", new Map([[1, "constructor"]]), (_, input: Map<number, string>) => input.get(1)],
  ["a value of the state", 0, (state) => state.value],
  ["a key of the state", 0, (state) => Object.keys(state.record)[0]],
  ["a Set of the state", 0, (state) => [...state.set][0]],
  ["anything, once a draft is asked for it", 0, (state) => state.constructor && "constructor"],
])("refuses the call if the name is %s", async (_, input, nameOf) => {
  const apply = (state: typeof initial, given: never): void => write({}, [nameOf(state, given) as string, "x"]);
  const { calls } = new OneLog({ initial, apply, queries: { apply } });
  await expect(calls.execute(input)).rejects.toThrow('change "x" of one of JavaScript\'s built-ins');
  await expect((calls.query as { apply: Function }).apply(input)).rejects.toThrow("built-ins");
  expect("x" in Object).toBe(false);
});

it("accepts an inherited name that changes no built-in", async () => {
  const { calls } = new OneLog({ initial: {}, apply: (state: Nested, name: string) => ((state[name] = {}), state) });
  expect(Object.keys((await calls.execute("constructor")) as object)).toEqual(["constructor"]);
});

it("guards the user's snapshots too", () => {
  const restore = (path: string[]): string[] => (write({}, path), path);
  const machine = { initial: ["constructor", "x"], apply() {} };
  const log = new OneLog({
    ...machine,
    snapshots: {
      *save(path: string[]) {
        yield restore(path);
      },
      restore,
    },
  });
  log.restored();
  expect(() => new OneLog({ ...machine, snapshots: { save: (path: string[]) => path, restore } }).restored()).toThrow(
    "built-ins",
  );
  expect([log.warnings, "x" in Object]).toEqual([["SYNOD_ERR_CALLBACK"], false]);
});
