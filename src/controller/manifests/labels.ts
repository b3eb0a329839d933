import { COMPONENT_LABEL, INSTANCE_LABEL, MANAGED_BY_LABEL, NAME_LABEL, ROLE_LABEL } from "../resource/names.ts";

/** The controller's field manager, and the managed-by label of its objects. */
export const MANAGER = "synod-controller";
const APPLICATION = "synod";
const MEMBER = "member";
const CONTROLLER = "controller";
const BACKUP = "backup";

type Labels = Record<string, string>;

/** The labels of the members' pods. Selectors use them and are immutable, so these must never change. */
export function memberLabels(cluster: string): Labels {
  return { [NAME_LABEL]: APPLICATION, [INSTANCE_LABEL]: cluster, [COMPONENT_LABEL]: MEMBER };
}

/** The labels of the controller's own pods, regardless of the Helm release. */
export function controllerLabels(): Labels {
  return chartLabels(CONTROLLER);
}

/** The labels of one of the chart's components, regardless of the release. */
export function chartLabels(component: string): Labels {
  return { [NAME_LABEL]: APPLICATION, [COMPONENT_LABEL]: component };
}

/** The labels of the pods that archive or restore a cluster. */
export function backupLabels(cluster: string): Labels {
  return { [NAME_LABEL]: APPLICATION, [INSTANCE_LABEL]: cluster, [COMPONENT_LABEL]: BACKUP };
}

/** The labels that tell the archiver from the other backup pods. */
export function archiverLabels(cluster: string): Labels {
  return { ...backupLabels(cluster), [ROLE_LABEL]: "archiver" };
}

/** The labels of every object that is deleted together with its PaxosCluster. */
export function objectLabels(cluster: string): Labels {
  return { ...memberLabels(cluster), [MANAGED_BY_LABEL]: MANAGER };
}

/** The members' label selector as text, for `kubectl -l` and the scale subresource. */
export function selectorText(cluster: string): string {
  return textOf(memberLabels(cluster));
}

/** Selects every synod object, including those that other tools and the chart created. */
export function applicationSelectorText(): string {
  return textOf({ [NAME_LABEL]: APPLICATION });
}

/**
 * Selects the claims of all clusters. Some claims still carry an older label, so only a claim's name reliably
 * identifies its cluster.
 */
export function claimSelectorText(): string {
  return textOf({ [NAME_LABEL]: APPLICATION, [COMPONENT_LABEL]: MEMBER });
}

/** Labels as a selector for `kubectl -l`. */
export function textOf(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(",");
}
