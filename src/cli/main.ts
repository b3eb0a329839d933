import { ignoreUserSignals } from "./child-command/signals.ts";
import { runProgram } from "./run-program.ts";

/** Node.js ends once nothing is left to wait for. That must not look like success while the command is unfinished. */
function failUnfinished(): void {
  process.stderr.write("SYNOD_ERR_INTERNAL: The command stopped before it was finished.\n");
  process.exitCode = 1;
}

ignoreUserSignals();
process.once("beforeExit", failUnfinished);
void runProgram().finally(() => process.off("beforeExit", failUnfinished));
