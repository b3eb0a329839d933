// `node bench/scan.ts`: the CPU time of a scan in a state machine, and on ordinary data. The numbers in
// docs/how-to/state-machines.md come from it.
import { State } from "../src/replica/state/state.ts";

const ITEMS = 100_000;
const ROUNDS = 15;

const items = <T>(make: (id: number) => T): T[] => Array.from({ length: ITEMS }, (_, id) => make(id));
const mapOf = <T>(make: (id: number) => T): Map<string, T> => new Map(items((id) => [`key-${id}`, make(id)]));
const flat = (id: number) => ({ id, price: (id * 7_919) % 1_000 });
const nested = (id: number) => ({ id, lines: [flat(id)] });
const array = () => ({ list: items(flat) });

/** The median CPU time in milliseconds. `prepare` returns the function to time. */
function medianMs(prepare: () => () => unknown): number {
  const times = Array.from({ length: ROUNDS }, () => {
    const run = prepare();
    const before = process.cpuUsage();
    run();
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  });
  return times.sort((a, b) => a - b)[ROUNDS >> 1] as number;
}

/** Ordinary data goes first, because V8 compiles slower code for a function once it has met a proxy. */
function compare<T>(kind: "query" | "command", name: string, make: () => T, scan: (state: T) => unknown): void {
  const plainMs = medianMs(() => scan.bind(null, make()));
  const synodMs = medianMs(() => {
    const [state, onDraft] = [new State(make()), scan as (draft: unknown) => unknown];
    return () => (kind === "query" ? state.read(onDraft) : state.change(onDraft, () => {}));
  });
  const ratio = Math.round(synodMs / plainMs);
  console.log(`${kind}, ${name}: ${synodMs.toFixed(0)} ms, against ${plainMs.toFixed(1)} ms (${ratio} times)`);
}

function sumNumbers(map: Map<string, number>): number {
  let sum = 0;
  for (const value of map.values()) sum += value;
  return sum;
}

function sumFlat(map: Map<string, ReturnType<typeof flat>>): number {
  let sum = 0;
  for (const { price } of map.values()) sum += price;
  return sum;
}

function sumNested(map: Map<string, ReturnType<typeof nested>>): number {
  let sum = 0;
  for (const { lines } of map.values()) for (const { price } of lines) sum += price;
  return sum;
}

compare("query", "Map of numbers", () => mapOf(Number), sumNumbers);
compare("query", "Map of flat records", () => mapOf(flat), sumFlat);
compare("query", "Map of nested records", () => mapOf(nested), sumNested);
compare("query", "array of flat records", array, ({ list }) => list.reduce((sum, { price }) => sum + price, 0));
compare("command", "reverse", array, ({ list }) => list.reverse());
compare("command", "filter", array, (state) => (state.list = state.list.filter(({ price }) => price > 0)));
compare("command", "sort", array, ({ list }) => list.sort((a, b) => a.price - b.price));
compare("command", "map", array, (state) => (state.list = state.list.map((item) => ({ ...item }))));
