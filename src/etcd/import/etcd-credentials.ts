import { readFileSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { badRequest } from "../../base/input/checks.ts";
import type { EtcdCredentials } from "./etcd-connection.ts";

type Flags = { readonly [Name in "cacert" | "cert" | "key" | "user" | "password"]?: string | undefined };

/** Reads flags like those of etcdctl, whose names begin with `prefix`. Throws `SYNOD_ERR_BAD_REQUEST`. */
export function credentialsOf({ cacert, cert, key, user, password }: Flags, prefix = "--"): EtcdCredentials {
  const tls = readTls({ ca: cacert, cert, key }, prefix);
  if (user === undefined) return { tls, user: null };
  if (password !== undefined) return { tls, user: { name: user, password } };
  const [name = "", ...rest] = user.split(":");
  return { tls, user: { name, password: rest.join(":") } };
}

function readTls(files: Record<string, string | undefined>, prefix: string): EtcdCredentials["tls"] {
  try {
    const tls = Object.fromEntries(
      Object.entries(files).flatMap(([name, file]) => (file === undefined ? [] : [[name, readFileSync(file)]])),
    );
    // Node accepts both mistakes, and etcd would then seem unreachable.
    if ("cert" in tls !== "key" in tls) throw new Error("a certificate and its key need each other.");
    if (tls["ca"]?.includes("CERTIFICATE-----") === false) throw new Error(`${files["ca"]} has no certificate in PEM.`);
    createSecureContext(tls);
    return tls;
  } catch (error) {
    throw badRequest(`Cannot use ${prefix}cacert, ${prefix}cert or ${prefix}key: ${(error as Error).message}`);
  }
}
