import { loadProgram } from "../../src/cli/program.ts";

/** Builds the command line with all commands. */
export const buildProgram = await loadProgram();
