import type { AccessRule } from "./access-file.ts";

/** An authenticated client: its name and its method of authentication. */
export type Principal =
  /** `onOwnPort` marks a client of synod's own API, which cannot log in as one of etcd's users. */
  | { readonly kind: "anonymous"; readonly onOwnPort?: true }
  /** A client on an etcd port that requires a password. The port limits it to the roles of its user. */
  | { readonly kind: "etcdUser" }
  | { readonly kind: "clusterKey"; readonly fingerprint: string }
  | { readonly kind: "token"; readonly name: string; readonly sha256: string }
  | { readonly kind: "commonName"; readonly name: string }
  | ServiceAccount;

export interface ServiceAccount {
  readonly kind: "serviceAccount";
  readonly namespace: string;
  readonly name: string;
  /** When its token expires, in milliseconds since 1970. */
  readonly expiresMs: number;
  /** The token's `kid`, and the value of `Authenticator.trustIn` for that `kid` when the token was verified. */
  readonly keyId: string | undefined;
  readonly trust: string;
}

/**
 * A unique name for logs and errors, such as `serviceAccount:shop/worker`. It stays the same when a token is renewed.
 */
export function nameOf(principal: Principal): string {
  if (principal.kind === "serviceAccount") return `serviceAccount:${principal.namespace}/${principal.name}`;
  return "name" in principal ? `${principal.kind}:${principal.name}` : principal.kind;
}

/** The principals of a rule, in the form of `nameOf`. A `*` stands for every ServiceAccount of a namespace. */
export function subjectOf(rule: AccessRule): string {
  if ("token" in rule) return `token:${rule.token}`;
  if ("commonName" in rule) return `commonName:${rule.commonName}`;
  return `serviceAccount:${rule.namespace}/${rule.serviceAccount ?? "*"}`;
}

export function appliesTo(rule: AccessRule, principal: Principal): boolean {
  if ("token" in rule) return principal.kind === "token" && rule.token === principal.name;
  if ("commonName" in rule) return principal.kind === "commonName" && rule.commonName === principal.name;
  if (principal.kind !== "serviceAccount" || rule.namespace !== principal.namespace) return false;
  return rule.serviceAccount === undefined || rule.serviceAccount === principal.name;
}
