import { badRequest } from "../../base/input/checks.ts";
import { parseHostPort } from "../../base/system/host-port.ts";
import type { OptionName } from "./table.ts";

export interface TcpUrl {
  readonly tls: boolean;
  /** As host:port. */
  readonly address: string;
}

/** Throws `SYNOD_ERR_BAD_REQUEST`. The class `URL` would drop the ports 80 and 443. */
export function parseUrl(option: OptionName, url: string): TcpUrl {
  const [, scheme, address = ""] = /^(https?):\/\/([^/]*)$/.exec(url) ?? [];
  if (parseHostPort(address) !== null) return { tls: scheme === "https", address };
  throw badRequest(`--${option} needs URLs such as http://10.0.0.1:2380, not ${JSON.stringify(url)}.`);
}

/** Go listens on IPv4 for `localhost`, and on IPv6 too for `0.0.0.0`. */
export function listenAddress({ address }: TcpUrl): string {
  return address.replace(/^localhost:/, "127.0.0.1:").replace(/^0\.0\.0\.0:/, "[::]:");
}
