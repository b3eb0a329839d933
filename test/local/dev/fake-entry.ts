import { join } from "node:path";

export const fakeEntry = [process.execPath, join(import.meta.dirname, "fake-node.ts")];
