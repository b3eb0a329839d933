import type { TestHook } from "../../src/cli/test-hook.ts";

/** Kills `synod node` in its start: it has begun a new segment, and opens an old one for the replay. */
export const hook: TestHook = async ({ NodeFileSystem }) => {
  const fileSystem = new NodeFileSystem();
  const open = fileSystem.open.bind(fileSystem);
  let hasBegun = false;
  fileSystem.open = (path, mode) => {
    if (path.includes("/wal/")) {
      if (hasBegun && mode === "read") process.kill(process.pid, "SIGKILL");
      hasBegun ||= mode === "create";
    }
    return open(path, mode);
  };
  return { fileSystem };
};
