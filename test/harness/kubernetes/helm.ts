import { join } from "node:path";
import { ROOT } from "../paths.ts";
import { run } from "./run-command.ts";

export const CHART = join(ROOT, "helm/synod");

/** `helm template` needs a version. The result is the same for every version that the chart supports. */
export const KUBE_VERSION = "1.34.0";

/** Long enough for a roll-out on a busy machine. */
const TIMEOUT_MS = 240_000;

/** The programs of Helm 3 and Helm 4. */
export const HELMS = ["helm", "helm4"];

/** Runs helm on the current context. */
export function helm(args: readonly string[], values?: object, program = "helm"): Promise<string> {
  const options = values === undefined ? {} : { input: JSON.stringify(values) };
  return run(program, [...args, ...(values === undefined ? [] : ["--values", "-"])], {
    ...options,
    timeoutMs: TIMEOUT_MS,
  });
}

/** The chart's values for an image reference with a tag. */
export function imageValues(image: string): object {
  const colon = image.lastIndexOf(":");
  return { image: { repository: image.slice(0, colon), tag: image.slice(colon + 1) } };
}
