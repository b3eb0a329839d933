import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { OTHER_LIMITS } from "../../src/base/limit-reached.ts";
import { LIMITS } from "../../src/base/limits.ts";

const UNREPORTED = {
  "only pages or queues": ["answerBytes", "listedWatches", "listedLeases", "runningReads"],
  "ends what nobody uses": ["idempotencyWindowMs", "sessionIdleMs", "sessions"],
  "bounds an option": ["highestRequestBytes", "highestTxnOps", "bcryptCost"],
  "is the syntax of a parameter": ["idempotencyKeyBytes", "rangeLimit"],
  "is reported through a variable, which shares.test.ts checks": [
    "eventStreams",
    "httpWatches",
    "keptBytes",
    "sessionResults",
  ],
  "is reported through a variable, which refusals.test.ts checks": ["idempotencyKeys", "sessionWindow"],
  "throws in the program that runs the member": [
    "dataBytes",
    "dataDepth",
    "arrayGap",
    "replicaCalls",
    "replicaCallBytes",
  ],
};

it("every limit is reported somewhere in the source, or has a reason why not", () => {
  const source = globSync(
    join(import.meta.dirname, "../../src/{api,base,engine,etcd,net,replica,security,server,store}/**/*.ts"),
  )
    .map((file) => readFileSync(file, "utf8"))
    .join("");
  const reports = source
    .match(/([aA]tLimit|limitReached|limits\.report|exceededLimit|ThreadPoolQueue|toBytes)\(\s*.*/g)
    ?.join();
  const silent = Object.keys({ ...LIMITS, ...OTHER_LIMITS }).filter((name) => !reports?.includes(`"${name}"`));
  expect(silent.sort()).toEqual(Object.values(UNREPORTED).flat().sort());
});
