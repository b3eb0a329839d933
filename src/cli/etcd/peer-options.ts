import { badRequest } from "../../base/input/checks.ts";
import type { NodeOptions } from "../../server/process/start.ts";
import type { Given } from "./given.ts";
import { listenAddress, parseUrl } from "./urls.ts";

/** The port for peers, and its TLS. */
export function peerOptions(given: Given): Partial<NodeOptions> {
  const url = parseUrl("listen-peer-urls", given.text("listen-peer-urls") ?? "http://localhost:2380");
  if (url.tls) throw badRequest("synod does not support https peer URLs.");
  return { listen: listenAddress(url) };
}
