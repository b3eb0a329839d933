// The child process of `checkInChild`. It exits with its parent. It ignores stop signals to their process group,
// because an archiver that is stopping, or runs under `nohup`, may still need this check.
import { SynodError } from "../../base/errors/synod-error.ts";
import { SILENT } from "../../base/text/progress.ts";
import { checkBackup } from "../restore/save-and-check.ts";
import { ARCHIVER_BYTES, type Outcome } from "./check-in-child.ts";
import { collectUnderPressure } from "../../server/process/gc-under-pressure.ts";
import { availableBytes } from "../../server/process/process-memory.ts";

process.on("disconnect", () => process.exit(1));
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => {});
if (!process.connected) process.exit(1);

collectUnderPressure(Math.max(ARCHIVER_BYTES, availableBytes() - ARCHIVER_BYTES));

const [file = "", scratch] = process.argv.slice(2);
const finish = (outcome: Outcome): void => void process.send?.(outcome, () => process.exit(0));
checkBackup(file, { scratch }, SILENT).then(
  ({ facts, digest }) => finish({ facts, digest }),
  (error: Error) =>
    finish({ code: error instanceof SynodError ? error.code : "SYNOD_ERR_INTERNAL", message: error.message }),
);
