// The tests and most tools start members or POSIX programs, so their scripts in package.json load this file first.
if (process.platform === "win32") {
  console.error(
    "This script does not run on Windows itself. Run it in WSL 2 (`wsl --install`), in a clone of its own.",
  );
  process.exit(1);
}
