// Prints the README's commands for Kubernetes as a shell script, with those for minikube in place of those for kind.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../tools/programs.ts";

const readme = readFileSync(join(ROOT, "README.md"), "utf8");
const [, block, minikube] = /```sh\n(docker build .*?)\n```.*?`(minikube start .+?)`/s.exec(readme) ?? [];
if (block === undefined || minikube === undefined)
  throw new Error("README.md must have commands for kind and minikube.");
// `set -e` ignores a failure on the left of `&&`.
console.log(`set -ex\n${block.replace(/^kind .*$/m, minikube).replaceAll(" && ", "\n")}`);
