import { buildProgram } from "./program.ts";
import { reportFailure } from "./failure.ts";
import { stopWithLauncher } from "./launcher.ts";
import { endWhenOutputFails } from "./output.ts";
import { forgetEmptyVariables, requireReadableArguments } from "./process-input.ts";
import { avoidProxy } from "./proxy.ts";

endWhenOutputFails();
stopWithLauncher();
avoidProxy();
forgetEmptyVariables();
/** Closes the tunnels of --kubernetes, which would keep the process alive. */
const finished = new AbortController();
try {
  requireReadableArguments(process.argv);
  await buildProgram(finished.signal).parseAsync(process.argv);
} catch (error) {
  process.exitCode = reportFailure(error);
} finally {
  finished.abort();
}
