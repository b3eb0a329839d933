import { createReadStream } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { decodeText } from "../../base/input/text-file.ts";
import type { Service, WriteOutcome } from "../../api/service.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import { object, text } from "../../base/input/checks.ts";
import { ROOT_PASSWORD_FILE } from "../../engine/storage/directory/directory-layout.ts";
import { SavedDocument } from "../../engine/storage/directory/saved-document.ts";
import type { FileSystem } from "../../engine/storage/interface.ts";
import { Job } from "../../net/scheduler/job.ts";
import { TaskQueue } from "../../net/scheduler/task-queue.ts";
import { reloadFiles } from "../../base/system/file-reloader.ts";
import { encodeCommand } from "../../store/commands.ts";
import { withEtcdPrincipal } from "../../store/etcd-users/etcd-principal.ts";
import { ROOT } from "../../store/etcd-users/user-table.ts";
import type { AuthState } from "./call-auth.ts";
import { MAX_NEW_PASSWORD_BYTES, type Passwords } from "./passwords.ts";
import { type Applied, type Plan, planRootPassword, type Progress } from "./root-password-plan.ts";

const MAX_FILE_BYTES = 1_024;
const STALE =
  "The cluster has another root password than this member's settings, and keeps it. Give this member the cluster's, or give all running members a new one.";

export type AppliedPassword = SavedDocument<Applied>;

/**
 * Loads the record of the root password that this member last applied. `joinsEmpty` is for a member that joins a
 * cluster without data. It saves an empty record, so that the member's password does not replace the cluster's.
 */
export async function loadAppliedPassword(
  disk: FileSystem,
  data: string,
  joinsEmpty: boolean,
): Promise<AppliedPassword> {
  const applied = await SavedDocument.load(
    disk,
    join(data, ROOT_PASSWORD_FILE),
    object<Applied>({ own: text, seen: text }),
  );
  if (joinsEmpty) await applied.save({});
  return applied;
}

interface Member {
  readonly auth: AuthState;
  readonly passwords: Passwords;
  readonly host: {
    readonly service: Service;
    readonly appliedPassword: AppliedPassword;
    warn(message: string): void;
    onFault(error: unknown, what: string): void;
  };
  catchUp(): Promise<void>;
}

/** Enables authentication, and gives root the password from the member's settings if `planRootPassword` says so. */
export class RootPassword {
  /** Why the configured password is not in use. It never contains the password. */
  problem: string | null = null;
  readonly close: () => void;
  readonly #member: Member;
  readonly #read: () => Promise<string>;
  readonly #asker = { job: new Job(new TaskQueue("root password")), signal: new AbortController().signal };
  #progress: Progress = { isInForce: false, applied: null, hashAtStart: "" };
  /** The last comparison of a password with root's, because bcrypt is too slow to repeat it every second. */
  #compared = { password: "", hash: "", matches: false };
  #attempt: Promise<void> | null = null;

  constructor(member: Member, read: () => Promise<string>) {
    this.#member = member;
    this.#read = read;
    const onFault = (error: unknown): void => member.host.onFault(error, "root password");
    const stopReloading = reloadFiles(() => this.apply(), onFault);
    // Also apply the password as soon as there is a leader. The first member of a restored cluster must replace the
    // backup's password, because members that join later keep the password that they find.
    const unfollow = member.host.service.events(({ type }) => type === "leaderReady" && this.apply().catch(onFault));
    this.close = () => [stopReloading, unfollow].forEach((stop) => stop());
  }

  /** Call this when the member has replayed its WAL, before it has heard from its peers. */
  started(): void {
    this.#progress = { ...this.#progress, hashAtStart: this.#rootHash };
  }

  get #rootHash(): string {
    const { users } = this.#member.auth;
    return users.enabled ? (users.user(ROOT)?.passwordHash ?? "") : "";
  }

  /**
   * True until the configured root password, or the cluster's in its place, is in force. Nobody has access meanwhile,
   * so the member that brings restored data never accepts the backup's root password.
   */
  get isPending(): boolean {
    return !this.#progress.isInForce || !this.#member.auth.users.enabled;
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
    const { passwords, host } = this.#member;
    const password = await this.#read().catch(({ message }: Error) => this.#reportFailure(message));
    if (password === undefined) return;
    let own = host.appliedPassword.value?.own;
    if (own === undefined || password !== this.#progress.applied || this.isPending) {
      const isOwn = own !== undefined && (await passwords.matches(password, own, this.#asker));
      if ((await this.#plan(password, { isOwn, isCaughtUp: false })) === "serve") return;
      await this.#member.catchUp();
      const { revision } = this.#member.auth.users;
      if ((await this.#plan(password, { isOwn, isCaughtUp: true })) === "set") {
        await this.#write(password, revision);
        if (!(await this.#matches(password))) return;
      }
      if (own === undefined || !isOwn) own = await passwords.hash(password, this.#asker);
      this.#progress = { ...this.#progress, applied: password, isInForce: true };
    }
    await host.appliedPassword.save({ own, seen: this.#rootHash });
    this.#report((await this.#matches(password)) ? host.appliedPassword.problem : STALE);
  }

  /** Collects the facts, and returns the next step. `isOwn` says whether this member has applied `password` before. */
  async #plan(password: string, { isOwn, isCaughtUp }: { isOwn: boolean; isCaughtUp: boolean }): Promise<Plan["step"]> {
    const { auth, host } = this.#member;
    const known = { saved: host.appliedPassword.value, isEnabled: auth.users.enabled, rootHash: this.#rootHash };
    const matches = isOwn ? "own" : (await this.#matches(password)) ? "root" : "neither";
    const { step, isInForce } = planRootPassword({ ...this.#progress, ...known, isCaughtUp, matches });
    this.#progress = { ...this.#progress, isInForce };
    return step;
  }

  async #matches(password: string): Promise<boolean> {
    const hash = this.#rootHash;
    if (password !== this.#compared.password || hash !== this.#compared.hash)
      this.#compared = {
        password,
        hash,
        matches: hash !== "" && (await this.#member.passwords.matches(password, hash, this.#asker)),
      };
    return this.#compared.matches;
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
      this.#reportFailure("The root password cannot be set, because there are too many users and roles.");
    if (outcome.type !== "denied" && hadPassword)
      host.warn("This member has replaced root's password with the one from its settings. Give all members the same.");
    await this.#member.catchUp();
  }

  #reportFailure(reason: string): undefined {
    this.#report(`${reason} ${this.isPending ? "The etcd port serves nobody." : "The last one stays in use."}`);
  }

  #report(problem: string | null): void {
    if (problem !== null && problem !== this.problem) this.#member.host.warn(problem);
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
  const password = decodeText(bytes, file).replace(/[\r\n]+$/, "");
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
