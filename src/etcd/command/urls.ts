import { badRequest } from "../../base/input/checks.ts";
import { parseHostPort } from "../../net/host-port.ts";
import type { OptionName } from "./option-table.ts";

/** As in etcd, the name of a peer's socket file looks like host:port. URLs would change other characters in it. */
const UNIX_URL = /^unixs?:\/\/([a-z][a-z\d._-]*:[1-9]\d*)$/;

/** The host:port of a peer URL. Throws `SYNOD_ERR_BAD_REQUEST`. The class `URL` would drop the ports 80 and 443. */
function addressIn(option: OptionName, url: string): string {
  const [, address = ""] = /^https?:\/\/([^/]*)$/.exec(url) ?? UNIX_URL.exec(url) ?? [];
  if (parseHostPort(address) !== null) return address;
  throw badRequest(`--${option} needs URLs such as http://10.0.0.1:2380 or unix://a:1, not ${JSON.stringify(url)}.`);
}

/** Go listens on IPv4 for `localhost`, and on IPv6 too for `0.0.0.0`. */
export function listenAddress(url: string): string {
  const address = addressIn("listen-peer-urls", url);
  return UNIX_URL.test(url) ? address : address.replace(/^localhost:/, "127.0.0.1:").replace(/^0\.0\.0\.0:/, "[::]:");
}

/** Peers dial the first URL. etcd's release notes advertise 0.0.0.0, which Go dials as this machine. */
export function dialAddress([url = ""]: readonly string[]): string {
  return addressIn("initial-cluster", url).replace(/^(0\.0\.0\.0|\[::\]):/, "127.0.0.1:");
}
