/**
 * A signal that is aborted when either of two others is. Unlike `AbortSignal.any`, it leaves nothing behind for the
 * garbage collector when it ends, which makes it several times faster for short-lived signals.
 */
export class EitherSignal {
  readonly #controller = new AbortController();
  readonly #sources: readonly AbortSignal[];

  constructor(...sources: readonly AbortSignal[]) {
    this.#sources = sources;
    for (const source of sources) {
      if (source.aborted) this.#controller.abort(source.reason);
      else source.addEventListener("abort", this.#onAbort);
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Detaches from the source signals, so that they no longer abort this one. */
  end(): void {
    for (const source of this.#sources) source.removeEventListener("abort", this.#onAbort);
  }

  readonly #onAbort = (event: Event): void => this.#controller.abort((event.target as AbortSignal).reason);
}
