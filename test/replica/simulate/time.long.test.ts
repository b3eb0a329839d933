import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { defineMachine } from "../../../src/replica/index.ts";
import { simulate } from "../../../src/replica/simulate/index.ts";
import { failureOf } from "./bank.ts";

const CLOCKS = ["timeMs", "logTimeMs"] as const;

/** It hands out a job again after its timeout, and forgets to refuse the first worker's acknowledgement. */
const queue = (clock: (typeof CLOCKS)[number], timeoutMs: number) =>
  defineMachine({
    initial: { last: 0, taken: new Map<number, number>(), twice: false },
    apply(state, command: "take" | number, { [clock]: nowMs }) {
      if (command !== "take") return void (state.twice = !state.taken.delete(command));
      const [job] = [...state.taken].find(([, atMs]) => nowMs - atMs > timeoutMs) ?? [++state.last];
      state.taken.set(job, nowMs);
      return job;
    },
  });

test.each(CLOCKS.flatMap((clock) => [30, 600, 4 * 3_600].map((seconds) => [seconds, clock] as const)))(
  "a timeout of %i s by %s fires between two commands of one client",
  async (seconds, clock) => {
    const simulation = simulate(queue(clock, 1_000 * seconds), {
      seed: 1,
      commands: async ({ execute }) => execute((await execute("take")) as number),
      invariant: ({ twice }) => !twice,
    });
    expect((await failureOf(simulation)).message).toMatch(/changed state\.twice from false to true/);
  },
);

test("a sleep of a month ends, and moves all clocks, while the log's time never decreases", async () => {
  const MONTH_MS = 30 * 86_400_000;
  const clocks = defineMachine({
    initial: { lastMs: 0, stepMs: 0 },
    apply(state, _: null, { timeMs, logTimeMs }) {
      Object.assign(state, { lastMs: logTimeMs, stepMs: logTimeMs - state.lastMs });
      return [timeMs, logTimeMs];
    },
  });
  const months: number[] = [];
  await simulate(clocks, {
    seed: 1,
    runs: 1,
    async commands({ execute, sleep, nowMs }) {
      const before = [...(await execute(null)), nowMs()];
      await sleep(MONTH_MS);
      const after = [...(await execute(null)), nowMs()];
      months.push(...after.map((ms, index) => (ms - (before[index] as number)) / MONTH_MS));
    },
    invariant: ({ stepMs }) => stepMs >= 0,
  });
  expect(Math.min(...months)).toBeCloseTo(1, 1);
});

// Vitest rewrites imports, so this needs a process of its own.
test("simulate names each source in the guide's list, however it is imported, and the seed decides its value", () => {
  const guide = readFileSync(new URL("../../../docs/how-to/simulate.md", import.meta.url), "utf8");
  const list = /^- `Date\.now.*?\n\n/ms.exec(guide)?.[0] ?? "";
  const calls = list.match(/(?<=`)[a-zA-Z][^`]*/g) ?? [];
  const forms = calls.flatMap((call) => [
    call,
    ...(/^(crypto|process|os)\./.test(call) ? [`named_${call}`] : []),
    ...(/randomUUID\(|getRandomValues/.test(call) ? [`globalThis.${call}`] : []),
  ]);
  const input = `${["crypto", "process", "os"].map((name) => `import ${name}, * as named_${name} from "node:${name}";`).join("")}
    import { simulate } from "../../../src/replica/simulate/index.ts";
    const text = (value) => (typeof value === "bigint" ? String(value) : JSON.stringify(value));
    for (const source of [${forms.map((form) => `(bytes) => ${form}`).join()}]) {
      const apply = (state) => void (state.note = text(source(new Uint32Array(2))));
      const { message } = await simulate({ initial: {}, apply }, { commands: [1], seed: 1 }).catch((error) => error);
      console.log(/apply calls (.*), which.*options\\.$/s.exec(message)?.[1] ?? message);
    }`;
  const output = execFileSync(process.execPath, ["--input-type=module"], { cwd: import.meta.dirname, input });
  expect(calls.length).toBeGreaterThan(15);
  expect(String(output).trim().split("\n")).toEqual(
    forms.map((form) => form.replace(/named_|globalThis\.|\w+(?=\))/g, "")),
  );
});
