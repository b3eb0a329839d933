// The process of `runJob`. It ends with its parent, which alone decides what a signal to their group means.
import { SynodError } from "../../base/errors/synod-error.ts";
import { type JobOutcome, JOBS } from "./jobs.ts";
import { collectUnderPressure } from "../../server/process/collect-under-pressure.ts";
import { availableBytes } from "../../server/process/process-memory.ts";

process.on("disconnect", () => process.exit(1));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => {});
if (!process.connected) process.exit(1);

/** The parent shares the memory limit of a container. */
const PARENT_BYTES = 150 * 1024 * 1024;
collectUnderPressure(Math.max(PARENT_BYTES, availableBytes() - PARENT_BYTES));

const [name, args = ""] = process.argv.slice(2);
const job = JOBS[name as keyof typeof JOBS] as (...args: unknown[]) => Promise<unknown>;
const finish = (outcome: JobOutcome): void => void process.send?.(outcome, () => process.exit(0));
job(...(JSON.parse(args) as unknown[])).then(
  (result) => finish({ result }),
  (error: Error) =>
    finish({ code: error instanceof SynodError ? error.code : "SYNOD_ERR_INTERNAL", message: error.message }),
);
