import type { AccessRule } from "../../security/access/access-file.ts";
import { namesOf } from "./names.ts";
import type { AccessRuleSpec, PaxosCluster } from "./paxos-cluster.ts";
import { accessRule } from "./spec.ts";
import { writtenRecovery } from "./recovery.ts";

const MAX_SHOWN_CHARS = 64;

/**
 * Why a rule grants nothing, as the end of a sentence about it. Null for a good rule. The CRD keeps unknown fields and
 * null values, because a rule that loses its `prefix` would cover all keys.
 */
export function faultOf(rule: AccessRuleSpec): string | null {
  for (const [name, value] of Object.entries(rule)) {
    const shown = JSON.stringify(name.slice(0, MAX_SHOWN_CHARS));
    if (!Object.hasOwn(accessRule.properties ?? {}, name)) return `has the unknown field ${shown}`;
    if (value === null || value === "") return `has no value for ${shown}`;
  }
  return null;
}

/** The access rules from the spec, or else from the restored backup. Undefined if the defaults apply. */
export function declaredAccess(cluster: PaxosCluster): readonly AccessRuleSpec[] | undefined {
  return cluster.spec.security?.access ?? cluster.status?.restoredAccess ?? writtenRecovery(cluster)?.rules;
}

/** The rules for clients. By default, the cluster's namespace and its etcd clients may read and write all keys. */
export function clientRules(cluster: PaxosCluster): readonly AccessRule[] {
  const { metadata, spec } = cluster;
  const defaults: readonly AccessRuleSpec[] = [
    { namespace: metadata.namespace, may: "write" },
    ...(spec.etcd?.clients ?? []).map((commonName) => ({ commonName, may: "write" }) as const),
  ];
  const rules = (declaredAccess(cluster) ?? defaults).filter((rule) => faultOf(rule) === null);
  return rules.map(({ commonName, namespace = metadata.namespace, ...rest }) =>
    commonName === undefined ? { namespace, ...rest } : { commonName, ...rest },
  );
}

/** The namespaces that the rules for clients name. */
export function clientNamespacesOf(cluster: PaxosCluster): readonly string[] {
  return [...new Set(clientRules(cluster).flatMap((rule) => ("namespace" in rule ? [rule.namespace] : [])))];
}

/** The rules that members enforce: those for clients, and one for the archiver. */
export function accessRules(cluster: PaxosCluster): readonly AccessRule[] {
  const { name, namespace } = cluster.metadata;
  const backups = { namespace, serviceAccount: namesOf(name).backupServiceAccount, may: "backup" } as const;
  const rules = clientRules(cluster);
  // Add the archiver's rule only if it is missing. Rules from a backup have it, so each restore would add another copy.
  const has = rules.some((rule) =>
    Object.entries(backups).every(([field, value]) => Reflect.get(rule, field) === value),
  );
  return cluster.spec.backup === undefined || has ? rules : [...rules, backups];
}

/** The audience of a cluster's tokens. Neither the API server nor another cluster accepts such a token. */
export function audienceOf(cluster: string, namespace: string): string {
  return `synod.dev/${namespace}/${cluster}`;
}
