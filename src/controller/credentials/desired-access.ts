import { ACCESS_FILE, type AccessFile, parseAccessFile } from "../../security/access/access-file.ts";
import { accessRules, audienceOf } from "../resource/access.ts";
import type { PaxosCluster } from "../resource/paxos-cluster.ts";
import type { Files } from "./files.ts";
import type { IssuerKeys } from "./token-issuer.ts";

/** The content of `access.json`. Keeps the stored signing keys if the API server provides none. */
export function desiredAccess(cluster: PaxosCluster, keyFiles: Files, issuerKeys: IssuerKeys | null): AccessFile {
  const { metadata, spec } = cluster;
  const { issuer, tokenKeys } = issuerKeys ?? readAccess(keyFiles) ?? {};
  return {
    clients: spec.security?.clients ?? "Require",
    audience: audienceOf(metadata.name, metadata.namespace),
    local: { namespace: metadata.namespace, audience: `synod.dev/${metadata.name}` },
    ...(issuer === undefined || tokenKeys === undefined ? {} : { issuer, tokenKeys }),
    rules: accessRules(cluster),
  };
}

function readAccess(files: Files): AccessFile | null {
  try {
    return parseAccessFile(files[ACCESS_FILE] ?? "");
  } catch {
    return null;
  }
}
