import type { FileHandle, FileSystem, OpenMode } from "../../../src/engine/storage/interface.ts";
import type { FlippedFiles } from "../../support/flipped-files.ts";

/** Wraps `files` so that every modifying call fails after the first `calls`, as if the process had crashed. */
export function ending(
  files: FlippedFiles,
  calls: number,
): { readonly fileSystem: FileSystem; readonly made: () => number } {
  let made = 0;
  const step =
    <A extends unknown[], T>(act: (...args: A) => Promise<T>) =>
    async (...args: A): Promise<T> => {
      if (++made > calls) throw new Error("the process has ended");
      return act(...args);
    };
  const inner = files.fileSystem();
  const { makeDirectory, rename, remove, syncDirectory } = inner;
  const open = async (path: string, mode: OpenMode): Promise<FileHandle> => {
    const file = await (mode === "create" ? step(inner.open) : inner.open)(path, mode);
    return { ...file, write: step(file.write), datasync: step(file.datasync) };
  };
  const fileSystem = {
    ...inner,
    open,
    makeDirectory: step(makeDirectory),
    rename: step(rename),
    remove: step(remove),
    syncDirectory: step(syncDirectory),
  };
  return { fileSystem, made: () => made };
}
