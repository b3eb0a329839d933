import { Worker } from "node:worker_threads";
import { fromErrorBody } from "../../base/errors/error-body.ts";
import { SynodError, type ErrorBody } from "../../base/errors/synod-error.ts";
import { planHeap } from "../../engine/member/memory-plan.ts";

/** A message from the member's thread. The only message in the other direction asks it to stop. */
export type Report =
  | { readonly type: "listening"; readonly url: string }
  | { readonly type: "failed" | "warning"; readonly error: ErrorBody };

const MIB = 1024 * 1024;

/** The worker thread of a member. If it crashes, the application gets an error and keeps running. */
export class MemberThread {
  readonly #worker: Worker;
  readonly #listening = Promise.withResolvers<string>();
  readonly #failed = Promise.withResolvers<SynodError>();
  readonly #exited = Promise.withResolvers<void>();
  #isStopping = false;

  /** The thread passes `options` to `startStore`. */
  constructor(main: string, options: { readonly name: string; readonly memoryMib: number }) {
    const { youngBytes, oldBytes } = planHeap(options.memoryMib * MIB);
    this.#worker = new Worker(main, {
      name: `synod ${options.name}`,
      workerData: options,
      // Do not pass the application's Node options, such as loaders, or its credentials to the member's thread.
      execArgv: [],
      env: { ...process.env, NODE_OPTIONS: "", SYNOD_CREDENTIALS: "" },
      // Triple `youngBytes`, the size of one semi-space, because V8's limit for the young generation covers three.
      resourceLimits: { maxYoungGenerationSizeMb: (3 * youngBytes) / MIB, maxOldGenerationSizeMb: oldBytes / MIB },
    });
    this.#worker.on("message", (report: Report) => {
      if (report.type === "listening") this.#listening.resolve(report.url);
      else if (report.type === "warning") process.emitWarning(fromErrorBody(report.error));
      else this.#fail(fromErrorBody(report.error));
    });
    this.#worker.on("error", (cause) => this.#fail(Object.assign(ended(String(cause)), { cause })));
    this.#worker.on("exit", (code) => {
      this.#fail(ended(`exit code ${code}`));
      this.#exited.resolve();
    });
  }

  /** Resolves with the member's URL. Rejects if the thread ends first. A fenced member listens too. */
  async started(): Promise<string> {
    const url = await Promise.race([this.#listening.promise, this.#exited.promise]);
    if (typeof url === "string") return url;
    throw await this.failed;
  }

  /** Resolves with the first failure before `stop`. */
  get failed(): Promise<SynodError> {
    return this.#failed.promise;
  }

  stop(): Promise<void> {
    this.#isStopping = true;
    this.#worker.postMessage("stop");
    return this.#exited.promise;
  }

  #fail(error: SynodError): void {
    if (!this.#isStopping) this.#failed.resolve(error);
  }
}

function ended(why: string): SynodError {
  return new SynodError("SYNOD_ERR_INTERNAL", `The member's thread has ended (${why}). Start the member again.`);
}
