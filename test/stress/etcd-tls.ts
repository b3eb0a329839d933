import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";

let secureContext: SecureContext | undefined;

/** The options for a connection to an etcd port. An `https` URL needs a client certificate in SYNOD_CREDENTIALS. */
export function etcdTls({ protocol }: URL): { readonly secureContext: SecureContext } | null {
  if (protocol !== "https:") return null;
  const read = (name: string): Buffer => readFileSync(join(process.env["SYNOD_CREDENTIALS"] ?? "", name));
  secureContext ??= createSecureContext({ ca: read("ca.crt"), cert: read("tls.crt"), key: read("tls.key") });
  return { secureContext };
}
