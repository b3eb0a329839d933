import { globSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { MAX_OPEN_ROUNDS } from "../../../src/paxos/read-index.ts";
import { drainPromises } from "../../../src/simulation/simulator/drain-promises.ts";
import { simulateStore } from "../../../src/simulation/simulator/simulation.ts";
import { ROOT } from "../../harness/paths.ts";

/** Constants that are named like a bound but that no seed shrinks, by the reason. */
const FIXED = {
  "They belong to a format, or limit input": `MAX_REMOVED MAX_ROUNDS_AHEAD MAX_FIRST_ROUND MAX_SLOT
    MAX_FIXED_BYTES MAX_HEADER_BYTES MAX_COMMAND_BYTES MAX_RECORD_BYTES MAX_SESSION_WINDOW MAX_DEPTH MAX_ANCESTORS
    MAX_IMPORTED_COUNTER MAX_RESTORED_COUNTER MAX_ARCHIVES MAX_VALUE_BYTES MAX_AUTHORS MAX_HIGH_TIME
    MAX_HOLDERS`,
  "They measure time or cost": `MAX_TICK_STEPS WINDOW MAX_CLASS_WEIGHT PROGRESS_MS_PER_WATCHER BYTES_PER_WORK MS_PER_ENTRY
    BYTES_PER_WEIGHT KEYS_PER_PART COMPARED_BYTES_PER_KEY CHANGES_PER_KEY COMPARISONS_PER_VALUE LOG_BYTES_PER_SCANNED_KEY
    KEYS_PER_GRANT MAX_JOIN_BYTES MAX_LINGERING`,
  "They size memory, which the simulator does not model": `MAX_OVERSHOOT MAX_STATE_BYTES MAX_AHEAD_BYTES MAX_WRITES_BYTES
    MAX_RESERVE_BYTES MAX_CLIENTS_BYTES MAX_SHARED_MESSAGE MAX_SHARED_BYTES MAX_UNUSED_PART MAX_PREFIXES MAX_CHOSEN_ENTRIES MAX_POOLED_BYTES`,
  "The guarantees about forks rest on them": "MAX_EPOCHS MAX_BOOTS MAX_VOTES MAX_REPORT_BYTES TICKS_PER_IDLE_SAVE",
  "They judge corruption": "MAX_DECAYED_BITS MAX_FAILURES",
  "Another bound caps them": "WINDOW_SHARE STEPS_PER_PAGE",
  "A tiny value would end leases later than a run allows": "EXPIRED_LEASES_PER_COMMAND",
  // A transfer keeps its place for 10 s after its end. With few places, peers would wait longer than a run allows.
  "All peers must fit at once": "MAX_TRANSFERS",
};

it("every constant of the simulated code that is named like a bound is one, or has a reason not to be", () => {
  const files = globSync(`${ROOT}/src/{paxos,engine/storage,engine/member,engine/state,store}/**/*.ts`);
  const names = files
    .flatMap((file) => [...readFileSync(file, "utf8").matchAll(/^(?:export )?const ([A-Z_]+) = \d/gm)])
    .map(([, name = ""]) => name)
    .filter((name) => /^MAX_|_PER_|WINDOW|QUEUE|LIMIT|CAPACITY/.test(name) && !/^(MIN|HAS)_|_MS$/.test(name));
  expect(new Set(names)).toEqual(new Set(Object.values(FIXED).join(" ").split(/\s+/)));
});

it("a cluster stays safe and recovers with tiny bounds, which end with its run", async () => {
  const seen = new Set<number>();
  await simulateStore({ seed: 20_143, drainPromises, log: () => seen.add(MAX_OPEN_ROUNDS.value) });
  expect([Math.min(...seen), MAX_OPEN_ROUNDS.value]).toEqual([1, 64]);
});
