import { SynodError } from "../base/errors/synod-error.ts";

export interface HostPort {
  /** A host name or an IP address. An IPv6 address has no brackets here. */
  readonly host: string;
  readonly port: number;
}

/** Enough for the longest host name, 253 characters, with a port. */
export const MAX_ADDRESS_LENGTH = 262;

/** Reads `host:port`, `1.2.3.4:port` or `[IPv6 address]:port`, with a port from 0 to 65,535; null for anything else. */
export function parseHostPort(text: string): HostPort | null {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:\s]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? null : { host, port };
}

/** Whether `text` is a host:port that another member could dial. */
export function isDialable(text: string): boolean {
  const address = text.length > MAX_ADDRESS_LENGTH ? null : parseHostPort(text);
  if (address === null || address.port === 0) return false;
  return !/^(0\.0\.0\.0|::)$|[/?#@]/.test(address.host) && URL.canParse(`http://${text}`);
}

/** The inverse of `parseHostPort`. */
export function formatHostPort({ host, port }: HostPort): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** Parses the address that a process listens on. Throws `SYNOD_ERR_BAD_REQUEST` unless `text` is host:port. */
export function parseListen(text: string): HostPort {
  // Given the name localhost, Node.js might bind only ::1, which clients such as etcdctl do not try.
  const address = parseHostPort(text.replace(/^localhost:/, "127.0.0.1:"));
  if (address === null)
    throw new SynodError("SYNOD_ERR_BAD_REQUEST", `Cannot listen on "${text}": it is not host:port.`);
  return address;
}
