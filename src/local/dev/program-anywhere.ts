import { shellLine } from "../../console/commands.ts";
import { OWN_PROGRAM } from "../own-program.ts";

/** Runs synod from any directory. Outside the project that installed it, `npx synod` would run somebody else's package. */
export function programAnywhere(): string {
  return process.env["npm_command"] === undefined ? "synod" : shellLine([OWN_PROGRAM]);
}
