import { MEMBER_PORT } from "../base/defaults.ts";

/** Splits a list of endpoints separated by commas, spaces or line breaks. */
export function splitEndpoints(text: string): string[] {
  return text.split(/[\s,]+/).filter((endpoint) => endpoint !== "");
}

/**
 * The http or https origin of an endpoint: a host, `host:port`, or an http, https, ws or wss URL without a path. Throws
 * the error that `refuse` makes from the rest of a sentence about the endpoint.
 */
export function endpointOrigin(endpoint: string, refuse: (problem: string) => Error): string {
  // `URL` would parse a bare port, such as 7400, as an IP address.
  if (/^\d+$/.test(endpoint)) throw refuse(`needs a host, as in 127.0.0.1:${endpoint}`);
  const hasScheme = endpoint.includes("://");
  const url = URL.parse(hasScheme ? endpoint.replace(/^ws/i, "http") : `http://${endpoint}`);
  // A trailing colon is refused, because `host:$PORT` leaves one if the variable is unset.
  if (url === null || !/^https?:$/.test(url.protocol) || /:\/?$/.test(endpoint))
    throw refuse("must be host:port or an http URL, such as 127.0.0.1:7400 or http://[::1]:7400");
  // Calls use only the origin, and would silently drop the rest of the URL.
  if (url.href !== `${url.origin}/`) throw refuse("can have no path, no query, no user name and no password");
  if (!hasScheme && !/:\d+\/?$/.test(endpoint)) url.port = String(MEMBER_PORT);
  return url.origin;
}
