import { badRequest } from "../../base/input/checks.ts";
import { parseHostPort } from "../../net/host-port.ts";
import type { OptionName } from "./option-table.ts";

/**
 * A peer URL for a Unix socket. As in etcd, the file's name looks like host:port. Only characters that URL parsing
 * leaves unchanged are allowed.
 */
const UNIX_URL = /^unixs?:\/\/([a-z][a-z\d._-]*:[1-9]\d*)$/;

/**
 * The host:port of a peer URL. It avoids the class `URL`, which would drop the ports 80 and 443. Throws
 * `SYNOD_ERR_BAD_REQUEST`.
 */
function addressIn(option: OptionName, url: string): string {
  const [, address = ""] = /^https?:\/\/([^/]*)$/.exec(url) ?? UNIX_URL.exec(url) ?? [];
  if (parseHostPort(address) !== null) return address;
  throw badRequest(`--${option} needs URLs such as http://10.0.0.1:2380 or unix://a:1, not ${JSON.stringify(url)}.`);
}

/** The address to bind for a peer URL. As in Go, `localhost` means IPv4, and `0.0.0.0` includes IPv6. */
export function listenAddress(url: string): string {
  const address = addressIn("listen-peer-urls", url);
  return UNIX_URL.test(url) ? address : address.replace(/^localhost:/, "127.0.0.1:").replace(/^0\.0\.0\.0:/, "[::]:");
}

/**
 * The address of a member's first peer URL, which peers dial. As in Go, 0.0.0.0 means this machine; the commands in
 * etcd's release notes advertise that address.
 */
export function dialAddress([url = ""]: readonly string[]): string {
  return addressIn("initial-cluster", url).replace(/^(0\.0\.0\.0|\[::\]):/, "127.0.0.1:");
}
