import { STATE_VERSIONS } from "../base/codec/formats.ts";
import { commandStart } from "../store/etcd-users/etcd-principal.ts";
import { WriteAdmission } from "../engine/member/writes/write-admission.ts";
import { CommandFields } from "../store/command-fields.ts";
import { BY_CODE, COMMANDS } from "../store/command-table.ts";
import { decodeCommand } from "../store/commands.ts";
import { NodeFileSystem } from "../engine/storage/disk/file-system.ts";
import type { NodeOptions } from "../etcd/process/start-node.ts";

/**
 * Internals that a test hook can use or patch. Importing them would give the hook copies, not the running program's.
 */
export const INTERNALS = {
  BY_CODE,
  COMMANDS,
  CommandFields,
  decodeCommand,
  WriteAdmission,
  NodeFileSystem,
  STATE_VERSIONS,
  commandStart,
};
export type Internals = typeof INTERNALS;

/** Runs before the member starts. Returns options that have no flag, such as small segments or another disk. */
export type TestHook = (internals: Internals, options: NodeOptions) => Promise<Partial<NodeOptions>>;

/** Lets synod's own tests change the program that users get. The module at `url` exports a `TestHook` as `hook`. */
export async function runTestHook(url: string, options: NodeOptions): Promise<Partial<NodeOptions>> {
  const { hook } = (await import(url)) as { hook: TestHook };
  return hook(INTERNALS, options);
}
