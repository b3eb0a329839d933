import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Person } from "../kv/revert/person.ts";
import { AS_NOBODY, HAS_SERVICE_USER, NOBODY } from "../harness/process/service-user.ts";
import type { Program } from "../harness/program.ts";

const SERVICE_UID = HAS_SERVICE_USER ? NOBODY : (process.getuid?.() ?? 0);

/** A person who types as root, while members and archivers run as another user, as with `deploy/synod.service`. */
export class Operator extends Person {
  /** The service's user owns `directories` and the file `key/current`. As in the guide, it does not own `key`. */
  constructor(env: Record<string, string>, directories: readonly string[]) {
    super(env);
    chmodSync(this.directory, 0o755);
    for (const name of ["key", ...directories]) mkdirSync(this.path(name), { mode: name === "key" ? 0o755 : 0o700 });
    writeFileSync(this.path("key/current"), "7a".repeat(32), { mode: 0o600 });
    for (const name of ["key/current", ...directories]) chownSync(this.path(name), SERVICE_UID, -1);
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** Starts a command as the service's user. */
  serve(line: string): Program {
    return this.start(HAS_SERVICE_USER ? `${AS_NOBODY.join(" ")} ${line}` : line);
  }

  /** Adapts a command of a guide to the member `name`, whose /var/lib/synod is the directory of that name. */
  adapt(command: string, name: string): string {
    return command
      .replace(/^sudo /, "")
      .replace("chown -R synod", `chown -R ${SERVICE_UID}`)
      .replace("/var/lib/synod", name)
      .replace("/etc/synod/key", "key")
      .replace("--name a", `--name ${name}`);
  }
}
