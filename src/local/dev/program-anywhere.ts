import { shellLine } from "../../console/commands.ts";
import { OWN_PROGRAM } from "../own-program.ts";

/** The shell command that runs synod from any directory. npx would find it only in the project that installed it. */
export function programAnywhere(): string {
  return process.env["npm_command"] === undefined ? "synod" : shellLine([OWN_PROGRAM]);
}
