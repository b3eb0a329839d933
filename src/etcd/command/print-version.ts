import { ETCD_VERSION } from "../version.ts";
import { VERSION } from "../../server/process/version.ts";

export function printVersion(): void {
  process.stdout.write(`etcd Version: ${ETCD_VERSION}\nsynod Version: ${VERSION}\n`);
}
