import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes shell scripts that stand in for programs. Returns their directory, for PATH. */
export function writeStandIns(home: string, scripts: Readonly<Record<string, string>>): string {
  const directory = join(home, "bin");
  mkdirSync(directory, { recursive: true });
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return directory;
}
