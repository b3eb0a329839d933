import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { ROOT, run } from "../../tools/programs.ts";

/** Installing the packages of a clone takes minutes on a busy machine. */
export const INSTALL_MS = 900_000;

/** Root needs no sudo, and may have none. */
const SUDO = process.getuid?.() === 0 ? 'sudo() { "$@"; }' : "";

export interface PrivateClone {
  /** Set once the tests begin. */
  directory: string;
  /** Types commands into a shell in the clone. Resolves with their output, and rejects at the first that fails. */
  type(commands: string): Promise<string>;
}

/**
 * Gives the tests of a suite a copy of this clone, as git writes it for a user whose files nobody else may read.
 * `cleanUp` is typed after the tests.
 */
export function privateClone(cleanUp = "", variables: Record<string, string> = {}): PrivateClone {
  const env = { ...process.env, ...variables };
  const type = (commands: string) =>
    run("bash", ["-ec", `${SUDO}\numask 077\n${commands}`], { cwd: clone.directory, env });
  const clone = { directory: "", type };
  beforeAll(async () => {
    clone.directory = await mkdtemp(join(tmpdir(), "synod-clone-"));
    const files = "git ls-files -z --cached --others --exclude-standard";
    await type(`(cd "${ROOT}" && ${files} | tar -c --null --ignore-failed-read -T -) | tar -x --no-same-permissions`);
  });
  afterAll(() => type(cleanUp).finally(() => rm(clone.directory, { recursive: true })));
  return clone;
}
