import type { EndlessCluster } from "./endless-cluster.ts";
import type { Recording } from "./recording.ts";

/** What `runner.ts` exports. */
export interface Runner {
  record(text: string): Recording;
  readonly EndlessCluster: typeof EndlessCluster;
}

/** The runner's source code, as embedded in the page. */
export interface RunnerCode {
  readonly code: string;
  /**
   * A diff for each disabled rule. It replaces all but the first `from` and the last `rest` characters.
   */
  readonly variants: Readonly<Record<string, { readonly from: number; readonly rest: number; readonly code: string }>>;
}

/** Loads the production core, or a variant with one rule disabled. */
export async function loadRunner({ code, variants }: RunnerCode, withoutRule: string | null): Promise<Runner> {
  const variant = withoutRule === null ? undefined : variants[withoutRule];
  const text =
    variant === undefined ? code : code.slice(0, variant.from) + variant.code + code.slice(code.length - variant.rest);
  const url = URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
  try {
    return (await import(/* @vite-ignore */ url)) as Runner;
  } finally {
    URL.revokeObjectURL(url);
  }
}
