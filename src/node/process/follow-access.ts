import type { Logger } from "pino";
import type { Gate } from "../../access/gate.ts";
import { systemClock } from "../clock.ts";
import type { NodeService } from "../node-service.ts";

/** A poll of local files. It only delays new rules. */
const PERIOD_MS = 1_000;

/** Keeps the gate up to date, and logs each change and each problem once. Returns a function that stops the updates. */
export function followAccess(gate: Gate, log: Logger, service: NodeService): () => void {
  let logged = { files: "", problems: [] as readonly string[] };
  const report = (): void => {
    const { clients, access, tls, ca, problems } = gate.status();
    const files = [access, tls, ca].join("");
    if (files !== logged.files) log.info({ clients, access, tls, ca }, "security files loaded");
    for (const problem of problems) {
      if (!logged.problems.includes(problem)) log.warn({ problem }, "a file in the key folder has a problem");
    }
    logged = { files, problems };
    service.memberMetrics.access.filesRead(gate.files.validity, problems.length);
  };
  report();
  const stop = systemClock.every(PERIOD_MS, () => {
    gate.tick();
    void gate.files.refresh().then(report);
    if (gate.clients !== "Open") service.peerClocks.update(service.status().peers);
  });
  return () => {
    stop();
    service.peerClocks.close();
  };
}
