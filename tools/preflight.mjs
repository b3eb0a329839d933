// Like installed.mjs, for the scripts that start members or POSIX programs.
if (process.platform === "win32") {
  console.error(
    "This script does not run on Windows itself. Run it in WSL 2 (`wsl --install`), in a clone of its own.",
  );
  process.exit(1);
}
await import("./installed.mjs");
