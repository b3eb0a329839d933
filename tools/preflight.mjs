// Scripts in package.json load this file first, to stop with advice where they cannot work. It runs on any Node.js.

function fail(advice) {
  console.error(advice);
  process.exit(1);
}

// The tests and most tools start members or POSIX programs.
if (process.platform === "win32")
  fail("This script does not run on Windows itself. Run it in WSL 2 (`wsl --install`), in a clone of its own.");
// The demo is plain JavaScript without dependencies.
if (process.env.npm_lifecycle_event !== "demo") await import("./installed.mjs");
