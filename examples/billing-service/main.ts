import { SynodClient } from "synod";
import { runReplica } from "./service.ts";

const synod = new SynodClient();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void synod.close());
await runReplica(synod, `replica-${process.pid}`);
