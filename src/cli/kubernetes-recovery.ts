// What `synod recover --kubernetes` and `synod backup restore --kubernetes` share.
import { type Command, Option } from "commander";
import { badRequest } from "../base/input/checks.ts";
import { printable } from "../base/text/printable.ts";
import type { KubernetesFlags } from "../kubernetes/connect-to-pods.ts";
import type { Request } from "../kubernetes/recovery/plan-recovery.ts";
import { kubeconfigOptions } from "./kubernetes-option.ts";
import { narrator } from "./progress.ts";
import { agrees, confirm } from "./question.ts";
import { parseKubernetesName } from "./value-parsers.ts";

export interface RecoveryFlags extends KubernetesFlags, Omit<Request, "verb" | "point"> {
  readonly yes?: boolean;
}

/**
 * Adds --kubernetes as the alternative to all options that the command has so far. `own` are more options that need it.
 */
export function orOnKubernetes(command: Command, ...own: readonly Option[]): Command {
  const local = [...command.options];
  const required = local.filter(({ mandatory }) => mandatory).map((option) => option.makeOptionMandatory(false));
  const names = (text: string): string[] => text.split(",").map(parseKubernetesName);
  const remote = [
    new Option("--kubernetes <name>", "replace the state of this PaxosCluster; needs only a kubeconfig").argParser(
      parseKubernetesName,
    ),
    ...kubeconfigOptions(),
    ...own,
    new Option("--nodes-off <nodes>", "confirm that these unreachable nodes are off; --yes does not").argParser(names),
    new Option("--without <members>", "give these members new volumes, because theirs cannot be mounted").argParser(
      names,
    ),
    new Option("--start-over", "make a new plan, although an earlier run is unfinished"),
  ];
  for (const option of remote) command.addOption(option.helpGroup("On Kubernetes:"));
  // Check the options in a hook. Commander's own checks run too early to see a --kubernetes before the command's name.
  return command.hook("preAction", () => {
    const isGiven = (option: Option): boolean => command.getOptionValueSource(option.attributeName()) === "cli";
    const isLocal = command.getOptionValue("kubernetes") === undefined;
    const wrong = (isLocal ? remote : local).find(isGiven);
    if (wrong !== undefined)
      command.error(`error: ${wrong.long} ${isLocal ? "needs" : "does not work with"} --kubernetes`);
    const missing = required.find((option) => !isGiven(option));
    if (isLocal && missing !== undefined) command.error(`error: required option '${missing.flags}' not specified`);
  });
}

export async function replaceOnKubernetes(request: Request & RecoveryFlags): Promise<void> {
  const { replaceState } = await import("../kubernetes/recovery/replace-state.ts");
  await replaceState(request, {
    ...narrator,
    say: (line) => narrator.say(printable(line)),
    confirm: (question) => confirm(question, request),
    confirmOff: async (nodes) => {
      if (request.yes !== true && (await agrees(`Are these nodes powered off: ${nodes.join(", ")}?`))) return;
      throw badRequest(`Nothing was stopped. Make sure that these nodes are off, and add --nodes-off ${nodes.join()}.`);
    },
  });
}
