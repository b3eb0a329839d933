import type { Socket } from "node:net";
import { createServer, type Server as TlsServer, type TLSSocket } from "node:tls";
import { SynodError } from "../../base/errors/synod-error.ts";
import type { Protocols, Serve } from "../../net/listener/listener.ts";
import type { CertifiedKey } from "../../security/certificates/pem.ts";
import { refuseSocket } from "./http-errors.ts";
import { remoteAddressOf } from "../../net/tcp-socket.ts";

const MIN_VERSION = "TLSv1.3";

/** The rules of a port that serves nothing without TLS. */
export interface RequiredTls {
  /** The TLS server for the next handshake. The object is replaced whenever the certificates change. */
  server(): TlsServer;
  /** Why this caller may not use the port, or null if it may. */
  refusalOf(secure: TLSSocket): Promise<string | null>;
  refused(address: string | undefined, reason: string): void;
}

/** Accepts TLS on the same port as plain HTTP. `newer` gives the certificate that replaces `credentials`, if any. */
export function acceptTls(credentials: CertifiedKey, newer: () => CertifiedKey | null, readHttp: Serve): Protocols {
  const tls = createServer({ ...credentials, minVersion: MIN_VERSION, ALPNProtocols: ["http/1.1"] });
  let inUse = credentials;
  const renewed = (): TlsServer => {
    const current = newer() ?? inUse;
    if (current !== inUse) tls.setSecureContext({ ...current, minVersion: MIN_VERSION });
    inUse = current;
    return tls;
  };
  return { plain: readHttp, tls: { server: renewed, secured: readHttp } };
}

/** Reads requests only from callers that pass `rules`. */
export function requireTls(rules: RequiredTls, readHttp: Serve): Protocols {
  const refuse = (socket: Socket, code: "SYNOD_ERR_TLS_REQUIRED" | "SYNOD_ERR_UNTRUSTED", reason: string): void => {
    rules.refused(remoteAddressOf(socket), reason);
    refuseSocket(socket.resume(), new SynodError(code, `The peer port refuses this caller: ${reason}.`));
  };
  const check = async (secure: TLSSocket): Promise<void> => {
    const reason = await rules.refusalOf(secure).catch((error: Error) => error.message);
    if (reason !== null) refuse(secure, "SYNOD_ERR_UNTRUSTED", reason);
    else if (!secure.destroyed) readHttp(secure);
  };
  return {
    plain: (socket) => refuse(socket, "SYNOD_ERR_TLS_REQUIRED", "it does not use TLS"),
    tls: {
      server: () => rules.server(),
      secured: (secure) => void check(secure),
      failed: (secure, { code, message }) =>
        rules.refused(remoteAddressOf(secure), `TLS failed with ${code ?? message}`),
    },
  };
}
