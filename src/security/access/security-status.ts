/** The security files that a member has loaded from its key directory. */
export interface SecurityStatus {
  /**
   * `Open`: the member has no `access.json`, and its data was never secured. It serves anonymous clients on its own
   * machine, or everywhere with `--without-key`, unless etcd's authentication is enabled.
   */
  readonly clients: "Open" | "Accept" | "Require";
  /** Fingerprints of the `access.json`, `tls.pem` and `ca.crt` in use. Null if there is none. */
  readonly access: string | null;
  readonly tls: string | null;
  readonly ca: string | null;
  /** When the certificate in use expires, in milliseconds since 1970. */
  readonly certificateExpiresMs: number | null;
  /** When the member last served a client without TLS or without credentials, in milliseconds since 1970. */
  readonly lastPlainRequestMs: number | null;
  /** One sentence for each file that the member cannot use. */
  readonly problems: readonly string[];
}
