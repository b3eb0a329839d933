import { isMainThread } from "node:worker_threads";

// Turns `synod node` into the next release, when it runs with `node --import`. Other commands and the thread for the
// disk stay as they are.
if (isMainThread && process.argv[2] === "node") {
  const { addNextVersion, useNextPut } = await import("./next-version.ts");
  addNextVersion();
  useNextPut((key) => key.startsWith("next/"));
}
