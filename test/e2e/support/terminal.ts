import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { imageValues } from "../../../tools/harness/kubernetes/helm.ts";
import { IMAGE } from "../../../tools/harness/kubernetes/images.ts";
import { kubectl } from "../../../tools/harness/kubernetes/kubectl.ts";
import { run } from "../../../tools/harness/kubernetes/run-command.ts";
import { ROOT } from "../../../tools/harness/paths.ts";
import { writeStandIns } from "../../support/stand-ins.ts";

/** The shell code of a page, or of its part from `heading` on, block by block. */
export function blocksOf(page: string, heading = ""): string[] {
  const text = readFileSync(join(ROOT, page), "utf8");
  return text.slice(text.indexOf(heading)).match(/(?<=^```sh\n).*?(?=\n```)/gms) ?? [];
}

/**
 * A person's shell in a clone, with `namespace` as its default. Helm gets the image under test, the storage class and
 * `more` values. Pods run on one node, as on minikube.
 */
export async function terminal(folder: string, namespace: string, storageClassName: string, more = {}, standIns = {}) {
  const config = JSON.parse(await kubectl(["config", "view", "--minify", "--flatten", "-o", "json"]));
  config.contexts[0].context.namespace = namespace;
  const [KUBECONFIG, values] = [join(folder, "config"), join(folder, "values.json")];
  writeFileSync(KUBECONFIG, JSON.stringify(config), { mode: 0o600 });
  const node = await kubectl(["get", "nodes", "-ojsonpath={.items[0].metadata.name}"]);
  const nodeSelector = { "kubernetes.io/hostname": node };
  const cluster = { nodeSelector, storage: { storageClassName } };
  writeFileSync(values, JSON.stringify({ ...imageValues(IMAGE), controller: { nodeSelector }, cluster, ...more }));
  const helm = `[ $1 = upgrade ] && set -- "$@" -f ${values}; PATH=\${PATH#*:}; exec $(basename $0) "$@"`;
  const PATH = writeStandIns(folder, { helm, helm4: helm, ...standIns }) + delimiter + process.env["PATH"];
  const env = { KUBECONFIG, PATH };
  const type = (lines: string): Promise<string> =>
    run("bash", ["-ec", `exec 2>&1; cd '${ROOT}'\n${lines}`], { env, timeoutMs: 600_000 });
  return { type, env, node };
}

export type Terminal = Awaited<ReturnType<typeof terminal>>;
