// Turns `synod node` into the next release, if SYNOD_TEST_HOOK names this file. It also runs in an image, which has no
// sources. So this file and patches.ts import only types from them.
import type { TestHook } from "../../../src/cli/test-hook.ts";
import { addVersion, usePut } from "./patches.ts";

export const hook: TestHook = async (internals) => {
  addVersion(internals);
  usePut(internals, (key) => key.startsWith("next/"));
  return {};
};
