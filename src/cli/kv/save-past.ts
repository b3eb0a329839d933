import { rangeOf } from "../../api/bytes.ts";
import type { Status } from "../../api/types.ts";
import type { RawClient } from "../../client/raw-client.ts";
import { encodeKeys, saveKeys } from "../../revert/key-file.ts";
import { keysInCluster } from "../../revert/sources.ts";
import { withProgress } from "../progress.ts";

export interface PastFlags {
  readonly revision?: number;
  readonly time?: number;
  readonly archive?: string;
}

export function savePast(
  path: string,
  { client, prefix }: { client: RawClient; status: Status; prefix: string },
  flags: PastFlags,
): Promise<void> {
  return withProgress("reading the history", (report) =>
    saveKeys(path, encodeKeys(keysInCluster(client, rangeOf(prefix), flags.revision ?? 0, report))),
  );
}
