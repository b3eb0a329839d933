import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../../server/process/start.ts";
import { defined, type Given } from "./given.ts";
import { listenAddress, parseUrl } from "./urls.ts";

/** The ports for clients, and their TLS. */
export function clientOptions(given: Given): Partial<NodeOptions> {
  const url = parseUrl("listen-client-urls", given.text("listen-client-urls") ?? "http://localhost:2379");
  if (url.tls !== (given.text("cert-file") !== undefined))
    throw badRequest("An https client URL and --cert-file need each other.");
  if (given.boolean("client-cert-auth") === true && given.text("trusted-ca-file") === undefined)
    throw badRequest("--client-cert-auth needs --trusted-ca-file.");
  return defined({
    etcdListen: listenAddress(url),
    etcdAdvertise: given.text("advertise-client-urls"),
    etcdCertFile: given.text("cert-file"),
    etcdKeyFile: given.text("key-file"),
    etcdTrustedCaFile: given.text("trusted-ca-file"),
  });
}
