import type { V1StatefulSet } from "@kubernetes/client-node";
import { ACCESS_FILE, type AccessFile, parseAccessFile } from "../../access/access-file.ts";
import { requiresTls } from "../manifests/member-container.ts";
import type { Observed } from "../plan/observed.ts";
import { accessRules, audienceOf } from "../resource/access.ts";
import { namesOf } from "../resource/names.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";
import type { IssuerKeys } from "./token-issuer.ts";

export type ExistingObjects = Pick<Observed, "objects" | "claims" | "secret">;

/** The content of `access.json`. Keeps the stored signing keys if the API server provides none. */
export function desiredAccess(
  cluster: PaxosCluster,
  existing: ExistingObjects,
  keyFiles: Files,
  issuerKeys: IssuerKeys | null,
): AccessFile {
  const { metadata, spec } = cluster;
  const stored = readAccess(keyFiles);
  const { issuer, tokenKeys } = issuerKeys ?? stored ?? {};
  return {
    clients: spec.security?.clients ?? defaultClients(metadata.name, existing, stored),
    audience: audienceOf(metadata.name, metadata.namespace),
    local: { namespace: metadata.namespace, audience: `synod.dev/${metadata.name}` },
    ...(issuer === undefined || tokenKeys === undefined ? {} : { issuer, tokenKeys }),
    rules: accessRules(cluster),
  };
}

/**
 * A new cluster requires TLS and tokens. An existing one keeps its current setting, so an upgrade locks nobody out. A
 * CRD default could not tell the two cases apart. Both the StatefulSet and the Secret record `Require`, so the setting
 * survives the loss of either.
 */
function defaultClients(
  name: string,
  { objects, claims, secret }: ExistingObjects,
  stored: AccessFile | null,
): AccessFile["clients"] {
  const set = objects.get(`StatefulSet/${namesOf(name).statefulSet}`) as V1StatefulSet | undefined;
  const required = set === undefined ? claims.length === 0 || secret === null : requiresTls(set.spec?.template.spec);
  return required ? "Require" : (stored?.clients ?? "Accept");
}

function readAccess(files: Files): AccessFile | null {
  try {
    return parseAccessFile(files[ACCESS_FILE] ?? "");
  } catch {
    return null;
  }
}
