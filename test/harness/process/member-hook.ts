// Runs inside `synod node`, and gives it the options that have no flag.
import { flushCompileCache } from "node:module";
import type { NodeOptions } from "../../../src/etcd/process/start-node.ts";
import type { TestHook } from "../../../src/cli/test-hook.ts";
import { callsOf, skippedLine, type Sync } from "./syncs.ts";

interface Settings extends Pick<NodeOptions, "storage" | "snapshotBytes" | "limits"> {
  /** The disk loses unsynced data when the process ends. */
  readonly volatile?: boolean;
  /** The volatile disk skips this kind of sync. */
  readonly omitSync?: Sync | undefined;
}

/** The environment that gives `synod node` these settings. */
export function withSettings(settings: Settings): Record<string, string> {
  return { SYNOD_TEST_HOOK: import.meta.url, SYNOD_TEST_SETTINGS: JSON.stringify(settings) };
}

export const hook: TestHook = async ({ NodeFileSystem }, { data }) => {
  const { volatile, omitSync, ...options } = JSON.parse(process.env["SYNOD_TEST_SETTINGS"] ?? "") as Settings;
  const disk = volatile ? await import("./volatile-file-system.ts") : null;
  // Most members are killed, so they would never save the stripped types of these files for the next ones.
  flushCompileCache();
  if (disk === null) return options;
  return { ...options, fileSystem: new disk.VolatileFileSystem(skipping(omitSync, data), new NodeFileSystem()) };
};

function skipping(sync: Sync | undefined, data: string): ReturnType<typeof callsOf> {
  if (sync === undefined) return () => false;
  const isSkipped = callsOf(sync, data);
  return (kind, path) => {
    const skipped = isSkipped(kind, path);
    if (skipped) process.stdout.write(skippedLine(kind, path));
    return skipped;
  };
}
