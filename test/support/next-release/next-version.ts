// The patches, for the sources that a test has imported.
import { INTERNALS } from "../../../src/cli/test-hook.ts";
import { addVersion, usePut } from "./patches.ts";

export { asNextPut } from "./patches.ts";

export const NEXT_VERSION = INTERNALS.STATE_VERSIONS.newest + 1;
export const addNextVersion = (): (() => void) => addVersion(INTERNALS);
export const useNextPut = (chooses: (key: string) => boolean): (() => void) => usePut(INTERNALS, chooses);
