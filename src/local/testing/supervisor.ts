import { type ChildProcess, spawn } from "node:child_process";
import { fromErrorBody } from "../../base/errors/error-body.ts";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Actions, Reply, Request } from "./messages.ts";

/**
 * The process that owns a test's members, ports and files. It outlives the test's process, so it can clean up even
 * after a SIGKILL. It keeps the test's process alive only during a call.
 */
export class Supervisor {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  readonly #calls = new Map<number, (reply: Reply) => void>();
  #nextId = 0;
  #ended: SynodError | null = null;

  constructor(main: string) {
    this.#child = spawn(process.execPath, [main], {
      // Use a separate process group, so that a signal to the test's group cannot kill the supervisor before cleanup.
      detached: true,
      // Clear these variables, so that members do not inherit the test's debugger, loaders, coverage or credentials.
      env: { ...process.env, NODE_OPTIONS: "", NODE_V8_COVERAGE: "", SYNOD_CREDENTIALS: "" },
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#child.on("message", (reply: Reply) => this.#calls.get(reply.id)?.(reply));
    this.#child.channel?.unref();
    this.#exited = new Promise((resolve) => {
      this.#child.on("error", resolve).on("exit", (code, signal) => resolve(signal ?? `exit code ${code}`));
    }).then((why) => {
      this.#ended ??= new SynodError("SYNOD_ERR_INTERNAL", `The process of the test cluster has ended (${why}).`);
      for (const [id, answer] of this.#calls) answer({ id, error: this.#ended.toBody() });
    });
  }

  async call<A extends keyof Actions>(
    action: A,
    ...names: Parameters<Actions[A]>
  ): Promise<Awaited<ReturnType<Actions[A]>>> {
    this.requireOpen();
    const id = this.#nextId++;
    this.#child.ref();
    const { result, error } = await new Promise<Reply>((resolve) => {
      this.#calls.set(id, resolve);
      // Ignore a failed send. It happens only if the supervisor exits, and the exit handler then fails the call.
      this.#child.send({ id, action, names } satisfies Request, () => {});
    });
    this.#calls.delete(id);
    if (this.#calls.size === 0 && this.#ended === null) this.#child.unref();
    if (error !== undefined) throw fromErrorBody(error);
    return result as Awaited<ReturnType<Actions[A]>>;
  }

  requireOpen(): void {
    if (this.#ended !== null) throw this.#ended;
  }

  /** Resolves once all processes and files are gone. */
  close(): Promise<void> {
    this.#ended ??= new SynodError("SYNOD_ERR_NODE_STATE", "The test cluster is closed.");
    this.#child.ref();
    if (this.#child.connected) this.#child.disconnect();
    return this.#exited;
  }
}
