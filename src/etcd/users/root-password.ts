import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import type { Service, WriteOutcome } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { Job } from "../../net/scheduler/job.ts";
import { TaskQueue } from "../../net/scheduler/task-queue.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { encodeCommand } from "../../store/commands.ts";
import { withEtcdPrincipal } from "../../store/etcd-users/etcd-principal.ts";
import { ROOT } from "../../store/etcd-users/user-table.ts";
import type { AuthState } from "./call-auth.ts";
import { MAX_NEW_PASSWORD_BYTES, type Passwords } from "./passwords.ts";

const MAX_FILE_BYTES = 1_024;

interface Member {
  readonly auth: AuthState;
  readonly passwords: Passwords;
  readonly host: {
    readonly service: Service;
    warn(message: string): void;
    onFault(error: unknown, what: string): void;
  };
  catchUp(): Promise<void>;
}

/**
 * Enables authentication, and gives root the password from the member's settings.
 *
 * A member sets each password once: at its start, and when its file changes. Members get a new file at different times,
 * so they would undo each other's change if each insisted on its own.
 */
export class RootPassword {
  /** Why the configured password is not in use. It never contains the password. */
  problem: string | null = null;
  readonly close: () => void;
  readonly #member: Member;
  readonly #read: () => Promise<string>;
  readonly #asker = { job: new Job(new TaskQueue("root password")), signal: new AbortController().signal };
  #hasMatched = false;
  /** The last password that the cluster is known to have had. */
  #applied: string | null = null;
  #attempt: Promise<void> | null = null;

  constructor(member: Member, read: () => Promise<string>) {
    this.#member = member;
    this.#read = read;
    this.close = reloadFiles(
      () => this.apply(),
      (error) => member.host.onFault(error, "root password"),
    );
  }

  /**
   * True until the configured root password is in force. Nobody has access meanwhile, so an old root password from a
   * restored backup never works.
   */
  get isPending(): boolean {
    return !this.#hasMatched || !this.#member.auth.users.enabled;
  }

  /** Makes one attempt, or joins the one that runs. Check `isPending` afterward. */
  apply(): Promise<void> {
    return (this.#attempt ??= this.#apply()
      .catch((error: unknown) => {
        // Ignore a `SynodError`: the member has no cluster or no quorum yet, and reports that elsewhere.
        if (!(error instanceof SynodError)) throw error;
      })
      .finally(() => (this.#attempt = null)));
  }

  async #apply(): Promise<void> {
    const password = await this.#read().catch(({ message }: Error) => this.#report(message));
    if (password === undefined) return;
    if (password !== this.#applied || this.isPending) {
      // Check the local state first, so that root can still rescue the data of a member restarted without a quorum.
      if (this.isPending && (await this.#matches(password))) return;
      await this.#member.catchUp();
      const { revision } = this.#member.auth.users;
      if (!(await this.#matches(password))) await this.#write(password, revision);
      if (!(await this.#matches(password))) return;
      this.#applied = password;
    }
    this.problem = null;
  }

  async #matches(password: string): Promise<boolean> {
    const { auth, passwords } = this.#member;
    const stored = auth.users.user(ROOT)?.passwordHash ?? "";
    const matches = auth.users.enabled && (await passwords.matches(password, stored, this.#asker));
    this.#hasMatched ||= matches;
    return matches;
  }

  /**
   * Sets root's password. The state refuses the write if another member has set a password since `revision`, so the
   * tokens issued for that password stay valid.
   */
  async #write(password: string, revision: number): Promise<void> {
    const { passwords, host, auth } = this.#member;
    const hadPassword = auth.users.enabled;
    const change = { kind: "requireRoot", passwordHash: await passwords.hash(password, this.#asker) } as const;
    const command = withEtcdPrincipal({ user: ROOT, revision }, encodeCommand({ type: "changeUsers", change }));
    const outcome = await new Promise<WriteOutcome>((resolve) => host.service.write(command, resolve));
    if (outcome instanceof SynodError) throw outcome;
    if (outcome.type === "denied" && outcome.reason === "tableFull")
      this.#report("The root password cannot be set, because there are too many users and roles.");
    if (outcome.type !== "denied" && hadPassword)
      host.warn("This member has replaced root's password with the one from its settings. Give all members the same.");
    await this.#member.catchUp();
  }

  #report(reason: string): undefined {
    const problem = `${reason} ${this.isPending ? "The etcd port serves nobody." : "The last one stays in use."}`;
    if (problem !== this.problem) this.#member.host.warn(problem);
    this.problem = problem;
  }
}

/** Line breaks at the end are not part of the password. Throws `SYNOD_ERR_BAD_REQUEST`. */
export async function readRootPassword(file: string): Promise<string> {
  const bytes = await buffer(createReadStream(file, { end: MAX_FILE_BYTES })).catch(
    ({ code }: NodeJS.ErrnoException) => {
      throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot read the root password from ${file} (${code}).`);
    },
  );
  const password = isUtf8(bytes) ? bytes.toString().replace(/[\r\n]+$/, "") : "";
  checkRootPassword(password);
  return password;
}

export function checkRootPassword(password: string): void {
  if (password === "" || Buffer.byteLength(password) > MAX_NEW_PASSWORD_BYTES)
    throw new SynodError(
      "SYNOD_ERR_BAD_REQUEST",
      `The root password must be 1 to ${MAX_NEW_PASSWORD_BYTES} bytes of UTF-8.`,
    );
}
